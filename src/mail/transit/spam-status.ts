/** What a spam filter has said of a message, as the field X-Spam-Status has it: mail programs know how to read that. */

export interface SpamJudgement {
  readonly isSpam: boolean;
  readonly score: number;
  /** From which on it would be refused. Undefined: never. */
  readonly required: number | undefined;
}

export function printSpamStatus({ isSpam, score, required }: SpamJudgement): string {
  const bound = required === undefined ? '' : ` required=${required.toFixed(1)}`;
  return `${isSpam ? 'Yes' : 'No'}, score=${score.toFixed(1)}${bound}`;
}

export function saysSpam(status: string): boolean {
  return status.startsWith('Yes,');
}
