/**
 * The one deadline of tests that wait for the real world. It ends a test that hangs, and times nothing: whatever a test
 * waits for takes a small part of it, also on a slow and busy machine.
 */
export const HANG_LIMIT_MS = 240_000;
