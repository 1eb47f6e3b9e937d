/** Why the server takes a message for junk, in the user's language. The filter's names are for the help desk. */
import type { JunkCause, JunkReason } from '../../mail/transit/junk-reason.ts';
import { causeTexts, signTexts, t } from '../parts/texts/junk.ts';

function textOf(cause: JunkCause, { virus, score, required, isForced }: JunkReason): string {
  if (cause === 'virus' && virus !== null) return `${causeTexts.virus} (${virus})`;
  if (cause !== 'filter' || score === null) return causeTexts[cause];
  if (isForced) return t.forced;
  return required === null ? t.scored(score) : `${t.scored(score)} ${t.threshold(required)}`;
}

export function JunkExplanation({ reason }: { reason: JunkReason }) {
  return (
    <div class="junk-reason">
      <p>{reason.causes.map((cause) => textOf(cause, reason)).join(' ')}</p>
      {reason.signs.length > 0 && (
        <ul>
          {reason.signs.map(({ sign, tests }) => (
            <li key={sign}>
              {signTexts[sign]} <small>({tests.join(', ')})</small>
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}
