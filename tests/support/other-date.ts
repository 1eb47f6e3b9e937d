/** Holdfast's processes under another date than today's. Their clocks go on from there, all alike. */

/** To be added to their environment; what they start inherits it. OpenSSL goes by the true date all the same. */
export function beginningAt(time: string): NodeJS.ProcessEnv {
  const program = `const { now } = Date; Date.now = () => now() + ${Date.parse(time) - Date.now()};`;
  const preload = `--import=data:text/javascript,${encodeURIComponent(program)}`;
  return { NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} ${preload}` };
}
