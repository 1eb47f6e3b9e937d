/**
 * Each running cluster job has its own range of ports. Checking that a port is free is not enough: it is also free
 * while another job's host is starting or has been killed.
 */

export const PORT_RANGES = 4;
const FIRST_PORT = 4_000;
/** All ranges end below 32,768, where Linux begins the ports of outgoing connections. */
const RANGE_SIZE = 7_000;

/** The first of `count` consecutive ports in this job's range. Outside the test runner, any range is used. */
export function randomFirstPort(count: number): number {
  const range = Number(process.env['HOLDFAST_PORT_RANGE'] ?? Math.floor(Math.random() * PORT_RANGES));
  return FIRST_PORT + range * RANGE_SIZE + Math.floor(Math.random() * (RANGE_SIZE - count));
}
