/** PROPPATCH (RFC 4918 9.2). Only collections store properties. */
import { isProblem } from '../../../../base/problem.ts';
import { type DavResponse, type Exchange, prefersMinimal, readXml } from '../exchange.ts';
import { multistatus, response } from '../multistatus.ts';
import { ownerSuffix } from '../properties.ts';
import { badRequest } from '../refusals.ts';
import { type Resource, resourceAt, targetAt } from '../resources.ts';
import { type Instruction, instructionsOf, type Outcome, planChanges, propstatsOf } from './property-changes.ts';

export async function proppatch(exchange: Exchange): Promise<DavResponse> {
  const request = await readXml(exchange);
  const instructions = instructionsOf(request);
  if (request?.name !== 'D:propertyupdate' || instructions.length === 0)
    throw badRequest('it is not a DAV:propertyupdate with a property');
  const resource = await resourceAt(exchange, exchange.path);
  const failures = await change(exchange, resource, instructions);
  if (failures.size === 0 && prefersMinimal(exchange)) return { status: 204 };
  return multistatus([response(resource.href, propstatsOf(instructions, failures))]);
}

async function change(
  exchange: Exchange,
  resource: Resource,
  instructions: readonly Instruction[],
): Promise<Outcome['failures']> {
  const all = (status: number, precondition: string): Outcome['failures'] =>
    new Map(instructions.map(({ name }) => [name, [status, precondition]]));
  // Apple's Calendar sets a colour on every calendar that it finds, and shows an error if the whole request fails.
  if (resource.type !== 'collection') return all(403, 'D:cannot-modify-protected-property');
  if (resource.access !== 'manage') return all(403, 'D:need-privileges');
  const { stored: properties, failures } = await planChanges(resource.kind, instructions, false);
  if (failures.size > 0) return failures;
  const [name, suffix] = [properties['displayName'], ownerSuffix(resource, exchange)];
  if (suffix && name?.endsWith(suffix)) properties['displayName'] = name.slice(0, -suffix.length) || null;
  try {
    await exchange.dav.call('changeCollection', { ...targetAt(exchange, exchange.path), properties });
    return failures;
  } catch (error) {
    if (isProblem(error, 'PropertiesTooLarge')) return all(507, 'D:quota-not-exceeded');
    throw error;
  }
}
