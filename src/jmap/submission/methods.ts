/** The methods and pushed types of sending. */
import { type JmapMethod, type PushedType, SUBMISSION, VACATION } from '../core/method.ts';
import { storedIdentities } from './current-identities.ts';
import { identityChanges, identityGet, identitySet } from './identity.ts';
import {
  submissionChanges,
  submissionGet,
  submissionQuery,
  submissionQueryChanges,
  submissionsOf,
} from './submission-get.ts';
import { submissionSet } from './submission-set.ts';
import { vacationGet, vacationSet, vacationState } from './vacation.ts';

export const sendingMethods: readonly JmapMethod[] = [
  identityGet,
  identityChanges,
  identitySet,
  submissionGet,
  submissionChanges,
  submissionQuery,
  submissionQueryChanges,
  submissionSet,
  vacationGet,
  vacationSet,
];

export const sendingTypes: readonly PushedType[] = [
  { name: 'Identity', capability: SUBMISSION, state: (context) => storedIdentities(context).state() },
  { name: 'EmailSubmission', capability: SUBMISSION, state: (context) => submissionsOf(context).state() },
  { name: 'VacationResponse', capability: VACATION, state: vacationState },
];
