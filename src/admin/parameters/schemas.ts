/** Parameter schemas that several commands share, so that they accept the same values everywhere. */
import { isIP } from 'node:net';
import { z } from 'zod';
import { adminLimits } from '../limits.ts';
import { CONTROL_CHARACTER, MAIL_ADDRESS, plainAddress } from './text-forms.ts';

/** One line of text: no control characters, so that it can go into a log, a header and a terminal. */
export function lineOfText(maxCharacters: number): z.ZodString {
  return z
    .string()
    .max(maxCharacters, `at most ${maxCharacters} characters`)
    .refine((text) => !CONTROL_CHARACTER.test(text), 'control characters and line breaks are not allowed')
    .refine((text) => text.isWellFormed(), 'it is not valid Unicode');
}

export function name(description: string): z.ZodString {
  return lineOfText(adminLimits.nameCharacters).min(1, 'it is empty').describe(description);
}

/** A host name or a replication host name. */
export function nameOfHost(description: string): z.ZodString {
  return name(description).regex(/^[A-Za-z0-9][A-Za-z0-9-]{0,62}$/, 'letters, digits and hyphens');
}

/** A machine's address. An invalid one is refused here, before it is sent to any host. */
export function addressOfMachine(description: string): z.ZodString {
  return name(description).refine(isAddressOfMachine, 'the address of a machine is expected, such as 192.0.2.13');
}

/** An IP address, or a DNS name whose last label is not numeric (RFC 3696, 2). */
function isAddressOfMachine(text: string): boolean {
  const labels = text.replace(/\.$/, '').split('.');
  return (
    isIP(text) !== 0 || (labels.every((label) => /^[\w-]{1,63}$/.test(label)) && !/^\d+$/.test(labels.at(-1) ?? ''))
  );
}

export function comment(description: string): z.ZodString {
  return lineOfText(adminLimits.commentCharacters).describe(description);
}

export function flag(description: string): z.ZodDefault<z.ZodBoolean> {
  return z.boolean().default(false).describe(description);
}

export function resultSize(description: string, max = adminLimits.maxResultSize): z.ZodDefault<z.ZodInt> {
  return z.int().min(1).max(max).default(adminLimits.defaultResultSize).describe(description);
}

export const storageGroupIdentity = name('The storage group, as server\\name or by its name.');
export const mailboxIdentity = name('The mailbox: its mail address, local part, display name or GUID.');
export const machineList = z.array(name('A host with the mailbox role.')).min(1).max(16);
export const force = flag('Skips the confirmation.');

const NO_COMMAND = 'none';

export const fenceCommand = comment(
  'For shared storage: a shell command that a host runs before taking over from the host named in HOLDFAST_FENCE_HOST. It must exit with 0 only when that machine can no longer write: powered off, or cut off from the storage. none: manual fencing.',
);

export const attachCommand = storageCommand(
  'mounts it. The owner runs it, after fencing and before it opens the files.',
);
export const detachCommand = storageCommand(
  'unmounts it. It must exit with 0 if the file system is not mounted on this machine, even if it was not before.',
);

function storageCommand(does: string) {
  return comment(`For a file system mounted by one machine at a time: a shell command that ${does}`).refine(
    (command) => fenceOf(command) !== null,
    'a shell command is expected',
  );
}

export function fenceOf(command: string): string | null {
  return command.trim() === '' || command.toLowerCase() === NO_COMMAND ? null : command;
}

/** OpenAPI's format for secret parameters. */
export const SECRET_FORMAT = 'password';

/** The format of a text that the shell reads from a file. */
export const FILE_FORMAT = 'file';
const FILE_CHARACTERS = 4_000_000;

export function fileText(description: string): z.ZodString {
  return z
    .string()
    .min(1, 'it is empty')
    .max(FILE_CHARACTERS, 'it is too large')
    .meta({ format: FILE_FORMAT })
    .describe(description);
}

/** The format of an archive's key file, which the shell creates if it does not exist. */
export const KEY_FILE_FORMAT = 'key-file';

export function keyFileText(description: string): z.ZodString {
  return fileText(description).meta({ format: KEY_FILE_FORMAT });
}

/** The format of a picture, which the shell reads from a file and sends in Base64. */
export const PICTURE_FORMAT = 'picture';

export function pictureFile(description: string): z.ZodString {
  return fileText(description)
    .refine((text) => Buffer.from(text, 'base64').toString('base64') === text, 'Base64 on one line is expected')
    .meta({ format: PICTURE_FORMAT, description });
}

/** The format of a text that may be a time with its zone. The console also accepts a local time for it. */
export const TIME_FORMAT = 'time-text';

export const password = z
  .string()
  .min(1, 'it is empty')
  .max(adminLimits.passwordCharacters, `at most ${adminLimits.passwordCharacters} characters`)
  .meta({ format: SECRET_FORMAT })
  .describe('The login password.');

export const groupIdentity = name('The group: its mail address, local part, display name or GUID.');

/** Members of a group, each by any of its names. */
export const memberList = z
  .array(lineOfText(adminLimits.nameCharacters).min(1, 'a name is empty'))
  .max(adminLimits.groupMembers, `at most ${adminLimits.groupMembers} at once`);

/** Checks only the basic form. The store validates the rest. */
export const mailAddress = lineOfText(adminLimits.addressCharacters)
  .overwrite(plainAddress)
  .regex(MAIL_ADDRESS, 'a mail address is expected, such as user1@example.test');
