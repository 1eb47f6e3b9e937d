/**
 * A log sequence number (LSN) is a record's position in a storage group's history: `epoch * 2^32 + n`. It is one safe
 * integer, so it can be compared, stored and shown to clients as MODSEQ. `n` restarts at 1 in every epoch, and records
 * of different epochs never share an LSN. 0 precedes all records.
 */
import { assert } from './assert.ts';

const NUMBERS_PER_EPOCH = 2 ** 32;

/** 2^53 / 2^32 - 1. Even at one activation per second, the epochs last 24 days. */
export const MAX_EPOCH = 2 ** 21 - 1;

export function makeLsn(epoch: number, number: number): number {
  assert(Number.isInteger(epoch) && epoch >= 0 && epoch <= MAX_EPOCH, `Not an epoch: ${epoch}`);
  assert(Number.isInteger(number) && number >= 0 && number < NUMBERS_PER_EPOCH, `Not a record number: ${number}`);
  return epoch * NUMBERS_PER_EPOCH + number;
}

export function epochOf(lsn: number): number {
  return Math.floor(lsn / NUMBERS_PER_EPOCH);
}

export function numberOf(lsn: number): number {
  return lsn % NUMBERS_PER_EPOCH;
}

export function formatLsn(lsn: number): string {
  return `${epochOf(lsn)}:${numberOf(lsn)}`;
}
