/** The RPC methods for etcd. service/handlers/host-handlers.ts has the handlers. */
import * as v from 'valibot';
import { commandHosts } from '../../base/wire/callers.ts';
import { defineMethod } from '../../base/wire/method.ts';
import { unchecked } from '../../base/wire/schemas.ts';
import { type EtcdSettings, isEtcdSettings } from '../../cluster/register/etcd-settings.ts';

const order = { callers: commandHosts, timeoutMs: 15_000 };

export const etcdMethods = {
  /** Fails, with the reason, unless this host may write to etcd. */
  check: defineMethod('check-etcd', { ...order, request: v.custom<EtcdSettings>(isEtcdSettings) }),
  /** What an administrator must know before the register moves there. A host asks only itself. */
  warnings: defineMethod('etcd-warnings', {
    ...order,
    request: v.custom<EtcdSettings>(isEtcdSettings),
    response: v.array(v.string()),
  }),
  /**
   * `document` is null if the host has never read a register from etcd. `isInUse` means that etcd works for this host
   * now.
   */
  keptRegister: defineMethod('kept-register', {
    ...order,
    response: v.object({ document: unchecked<unknown>(), isInUse: v.boolean() }),
  }),
};
