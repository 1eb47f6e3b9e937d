/** The times that are offered for sending a message later, in the browser's time zone. */

const [MORNING_HOUR, AFTERNOON_HOUR, MONDAY] = [8, 13, 1];

export function suggestedTimes(now: Date) {
  const at = (days: number, hour: number) => new Date(now.getFullYear(), now.getMonth(), now.getDate() + days, hour);
  const toMonday = (MONDAY - now.getDay() + 7) % 7 || 7;
  const times = [
    ['thisMorning', at(0, MORNING_HOUR)],
    ['thisAfternoon', at(0, AFTERNOON_HOUR)],
    ['tomorrowMorning', at(1, MORNING_HOUR)],
    ['tomorrowAfternoon', at(1, AFTERNOON_HOUR)],
    ...(toMonday > 1 ? [['mondayMorning', at(toMonday, MORNING_HOUR)] as const] : []),
  ] as const;
  return times.filter(([, time]) => time > now);
}

/** The value of a `datetime-local` field. */
export function localValue(time: Date): string {
  return new Date(time.getTime() - time.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}

/** JMAP's UTCDate has no zero fraction. */
export function utcValue(time: Date): string {
  return `${time.toISOString().slice(0, 19)}Z`;
}
