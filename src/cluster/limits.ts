/** Every bound of the cluster's part, in one place. */
import { KIB, MIB, MINUTE_MS } from '../base/units.ts';

/** Hosts that one register may name. */
export const MAX_NODES = 64;
/** Of a network: the number of the least preferred. */
export const MAX_NETWORK_PRIORITY = 16;
/** Of heartbeats: below it they burden the machine, above it nobody needs them any more. */
export const MIN_HEARTBEAT_INTERVAL_MS = 50;
export const MAX_HEARTBEAT_INTERVAL_MS = 5_000;
export const MIN_TOLERATED_HEARTBEATS = 3;
export const MAX_TOLERATED_HEARTBEATS = 50;
/**
 * Storage groups that one register may name; with the fields of one below 1 KiB the document stays far below its bound.
 */
export const MAX_STORAGE_GROUPS = 512;
export const MAX_CLUSTERED_MAILBOX_SERVERS = 64;
/** A name of a host, a storage group or a clustered mailbox server, in UTF-16 units. */
export const MAX_NAME_LENGTH = 128;
/** Comments and reasons that administrators give (Suspend-StorageGroupCopy takes 512 characters). */
export const MAX_COMMENT_LENGTH = 512;
/** Of the whole cluster. They are written again with every renewal, so they are few. */
export const MAX_PAST_FAILOVERS = 12;
/** Of one storage group. It has one while all its copies are in sync. */
export const MAX_SWITCH_POINTS = 12;
/** Earlier takeovers with a loss whose gaps of UIDs the last one lists. */
export const MAX_UID_GAPS = 6;
/** Of one storage group: the newest ones are kept. */
export const MAX_FORKS = 4;
/**
 * Epochs that an unverified copy skips: more than an absent copy is likely to have used since the snapshot. Several
 * skips must fit into the hundred epochs that a restored cluster or a forced quorum allows for.
 */
export const UNVERIFIED_EPOCH_SKIP = 16;
/** How long a copy waits for its peers before it leads unverified, however long the takeover time is. */
export const MAX_COMPARISON_WAIT_MS = 3_000;
/** Tests of a takeover that the register lists. */
export const MAX_FAILOVER_TESTS = 5;
/** They stand in the register with the hashes of their passwords, and each has at most so many keys. */
export const MAX_ADMINISTRATORS = 50;
export const MAX_SECURITY_KEYS = 5;
/** Those who are bound to domains count apart, and each has at most so many. */
export const MAX_DOMAIN_ADMINISTRATORS = 200;
export const MAX_BOUND_DOMAINS = 20;
export const MAX_LIMITED_DOMAINS = 500;
/** The list of accepted domains as JSON: 500 names of 60 letters. It is written again with every renewal. */
export const MAX_ACCEPTED_DOMAINS_BYTES = 32 * KIB;
/** A session token of 8,192 characters, encrypted and in Base64. */
export const MAX_SEALED_TOKEN_LENGTH = 11 * KIB;
/** The register's value as text. Checked before it is parsed and before it is written. */
export const MAX_REGISTER_VALUE_BYTES = MIB;
/** What an acceptor stores: the value, escaped as JSON, and a little around it. */
export const MAX_ACCEPTOR_STATE_BYTES = 4 * MIB;
/** Acceptors of one cluster. */
export const MAX_ACCEPTORS = 9;
export const MAX_ETCD_ENDPOINTS = 9;
/** Of a URL, a path, the prefix or a user's name, in UTF-16 units. */
export const MAX_ETCD_SETTING_LENGTH = 500;
/**
 * Invitations that one vote keeps: of administrators whose changes of the set were not decided, and of one whose was.
 */
export const MAX_INVITATIONS = 8;
/** First and longest pause after a lost duel between proposers; the pause is drawn at random below it and doubles. */
export const CONFLICT_BACKOFF_FIRST_MS = 8;
export const CONFLICT_BACKOFF_MAX_MS = 200;
/** The time of a round is added to that bound, up to this. */
export const CONFLICT_ROUND_MAX_MS = 300;
/** By how much the ballot of a proposer who keeps losing may exceed the highest one that he has seen. */
export const MAX_BALLOT_LEAP = 64;
/** A vote that a proposer has not observed for this long, plus the request's timeout, may have been rolled back. */
export const MAX_UNOBSERVED_VOTE_MS = 500;
/** A vote that is needed for a comparison is awaited for half the timeout of the change, up to this. */
export const MAX_VOTE_WAIT_MS = 2_000;
/** Branches that the register's value lists. They are written again with every renewal. */
export const MAX_REGISTER_BRANCHES = 12;
/** Changes that may wait for the one under way in one register. Beyond it a caller is told 'unavailable' at once. */
export const MAX_WAITING_CHANGES = 256;
/** Ballot counters stay far inside the safe integers; one that is larger is damage. */
export const MAX_BALLOT_COUNTER = 2 ** 48;
/**
 * An LSN is epoch * 2^32 + n in one safe integer, so epochs end here. One failover
 * a minute would get there in four years.
 */
export const MAX_EPOCH = 2 ** 21 - 1;
/** Between attempts to unmount an attached file system. */
export const DETACH_RETRY_MS = 2_000;
/** An owner that steps down has so much longer to unmount before it is fenced. */
export const DETACH_TIMEOUT_MS = 10_000;
/**
 * A node in maintenance hands on what it still serves after this time. Until then Start-NodeMaintenance chooses where.
 */
export const LEAVE_MAINTENANCE_AFTER_MS = MINUTE_MS;
