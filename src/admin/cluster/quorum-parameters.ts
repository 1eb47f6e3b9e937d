/** The parameters that name a witness or etcd. */

import { z } from 'zod';
import { MAX_ETCD_ENDPOINTS, MAX_ETCD_SETTING_LENGTH } from '../../cluster/limits.ts';
import { DEFAULT_PREFIX } from '../../cluster/register/etcd-settings.ts';

export const witnessParameters = {
  WitnessShare: z
    .string()
    .regex(/^\/.{0,4000}$/, 'an absolute path, such as /mnt/witness')
    .describe('A directory to use as the witness, at the same path on every host.')
    .optional(),
  WitnessHost: z.string().min(1).max(63).describe('A host that runs the witness process.').optional(),
};

export type WitnessParameters = z.infer<z.ZodObject<typeof witnessParameters>>;

const setting = (description: string) =>
  z.string().min(1).max(MAX_ETCD_SETTING_LENGTH).describe(description).optional();

export const etcdParameters = {
  Etcd: z
    .string()
    .min(1)
    .max(MAX_ETCD_ENDPOINTS * MAX_ETCD_SETTING_LENGTH)
    .describe("The client URLs of etcd's members, separated by commas.")
    .optional(),
  EtcdPrefix: setting(`The prefix of this cluster's keys in etcd; default: ${DEFAULT_PREFIX}.`),
  EtcdAuthorityFile: setting("A PEM file with the CA of etcd's certificates; default: the CAs of the system."),
  EtcdCertificateFile: setting('A PEM file with a client certificate for etcd.'),
  EtcdKeyFile: setting('A PEM file with the key of that certificate.'),
  EtcdUser: setting('The user to log in to etcd as.'),
  EtcdPasswordFile: setting("A file with that user's password."),
};

export type EtcdParameters = { readonly [Name in keyof typeof etcdParameters]?: string | undefined };
