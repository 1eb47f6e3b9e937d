/** REPORT (RFC 3253 3.6): chooses the report by the request's root element. */
import { Problem } from '../../../../base/problem.ts';
import { type DavResponse, type Exchange, readXml } from '../exchange.ts';
import { davHttpLimits as limits } from '../limits.ts';
import { reportsOf } from '../properties.ts';
import { badRequest } from '../refusals.ts';
import { multigetReport, queryReport } from '../reports/object-reports.ts';
import { expandProperty, principalMatch, propertySearch, searchPropertySet } from '../reports/principal-reports.ts';
import { syncReport } from '../reports/sync-report.ts';
import { resourceAt } from '../resources.ts';

export async function report(exchange: Exchange): Promise<DavResponse> {
  const request = await readXml(exchange, limits.reportBytes);
  if (request === undefined) throw badRequest('it has no body');
  const { name } = request;
  const scope = await resourceAt(exchange, exchange.path);
  if (!reportsOf(scope).includes(name))
    throw new Problem(
      'supported-report',
      'Cannot run the report: this resource does not support it. See the property supported-report-set.',
    );
  if (name === 'C:free-busy-query')
    return await (await import('../reports/free-busy.ts')).freeBusyReport(exchange, request);
  if (scope.type === 'collection' || scope.type === 'object') {
    if (name.endsWith('-multiget')) return await multigetReport(exchange, scope, request);
    if (name.endsWith('-query')) return await queryReport(exchange, scope, request);
    if (name === 'D:sync-collection' && scope.type === 'collection') return await syncReport(exchange, scope, request);
  }
  if (name === 'D:principal-property-search') return await propertySearch(exchange, scope, request);
  if (name === 'D:principal-match') return await principalMatch(exchange, request);
  return name === 'D:expand-property' ? await expandProperty(exchange, scope, request) : searchPropertySet();
}
