/**
 * PROPPATCH (RFC 4918 9.2), for collections and homes. How a user shows a home or another mailbox's collection is her
 * personal setting, and is stored in her mailbox.
 */
import { isProblem } from '../../../../base/problem.ts';
import { changePersonal, type Subject } from '../../../../dav/front/personal-properties.ts';
import { type DavResponse, type Exchange, prefersMinimal, readXml } from '../exchange.ts';
import { multistatus, response } from '../multistatus.ts';
import { ownerSuffix } from '../properties.ts';
import { badRequest } from '../refusals.ts';
import { type Collection, personalSubjectOf, type Resource, resourceAt, targetAt } from '../resources.ts';
import { childOf } from '../xml.ts';
import { type Instruction, instructionsOf, type Outcome, planChanges, propstatsOf } from './property-changes.ts';

/** Even a manager of a shared mailbox sets these only for herself. */
const APPEARANCE = /^(A:calendar-(color|order)|C:(default-alarm-[\w-]+|calendar-alarm))$/;
/** Only a manager sets these. Other users may also set any property that the server does not read. */
const DESCRIBING = /^(D:displayname|C:calendar-(description|timezone)|CARD:addressbook-description)$/;

export async function proppatch(exchange: Exchange): Promise<DavResponse> {
  const request = await readXml(exchange);
  const instructions = instructionsOf(request);
  if (request?.name !== 'D:propertyupdate' || instructions.length === 0)
    throw badRequest('it is not a DAV:propertyupdate with a property');
  const resource = await resourceAt(exchange, exchange.path);
  const failures = await change(exchange, resource, instructions).catch((error: unknown) => {
    if (isProblem(error, 'PropertiesTooLarge')) return failing(instructions, 507, 'D:quota-not-exceeded');
    throw error;
  });
  if (failures.size === 0 && prefersMinimal(exchange)) return { status: 204 };
  return multistatus([response(resource.href, propstatsOf(instructions, failures))]);
}

/** Apple's Calendar sets a colour on every calendar that it finds, and shows an error if the whole request fails. */
function failing(instructions: readonly Instruction[], status: number, precondition: string): Outcome['failures'] {
  return new Map(instructions.map(({ name }) => [name, [status, precondition]]));
}

async function change(
  exchange: Exchange,
  resource: Resource,
  instructions: readonly Instruction[],
): Promise<Outcome['failures']> {
  const subject = personalSubjectOf(exchange, resource);
  if (resource.type === 'collection' && resource.access === 'manage')
    return await changeManaged(exchange, resource, subject, instructions);
  if (subject === undefined)
    return failing(
      instructions,
      403,
      resource.type === 'collection' ? 'D:need-privileges' : 'D:cannot-modify-protected-property',
    );
  // A shared calendar never makes her busy.
  const refused = instructions.filter(({ name, value }) => DESCRIBING.test(name) || childOf(value, 'C:opaque'));
  if (refused.length > 0) return failing(refused, 403, 'D:need-privileges');
  const { stored, failures } = await planChanges(
    resource.type === 'collection' ? resource.kind : 'scheduling',
    instructions,
    false,
  );
  if (failures.size === 0) await changePersonal(exchange.dav, exchange.user, subject, stored);
  return failures;
}

/** `subject` is undefined for the owner. */
async function changeManaged(
  exchange: Exchange,
  collection: Collection,
  subject: Subject | undefined,
  instructions: readonly Instruction[],
): Promise<Outcome['failures']> {
  const { dav, user, path } = exchange;
  const { stored: properties, failures } = await planChanges(collection.kind, instructions, false);
  if (failures.size > 0) return failures;
  const [name, suffix] = [properties['displayName'], ownerSuffix(collection, exchange)];
  if (suffix && name?.endsWith(suffix)) properties['displayName'] = name.slice(0, -suffix.length) || null;
  const personal = instructions.filter((each) => subject && APPEARANCE.test(each.name));
  const { stored: hers } = await planChanges(collection.kind, personal, false);
  if (subject && personal.length > 0) {
    await changePersonal(dav, user, subject, hers);
    for (const key of Object.keys(hers)) delete properties[key];
  }
  if (Object.keys(properties).length > 0)
    await dav.call('changeCollection', { ...targetAt(exchange, path), properties });
  return failures;
}
