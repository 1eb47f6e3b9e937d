/**
 * POP3, ManageSieve and the self-service page, which are turned on and off for all access hosts. The switches are in
 * the register, not in the hosts' files, so one command is enough.
 */
import { connectionSettings } from './connection-settings.ts';
import type { SelfServiceSettings } from './self-service-settings.ts';
import { defaultsOf, type Settings, type ValuesOf } from './setting.ts';

export const switchedSettings = {
  isEnabled: {
    name: 'Enabled',
    kind: 'truth',
    byDefault: false,
    description: 'true: every access host listens on its ports. false: the ports are closed, and so are open sessions.',
  },
  ...connectionSettings(2_000, 200),
} as const satisfies Settings;

export const defaultSwitchedSettings = defaultsOf(switchedSettings);

/** The switches as the register stores them. An absent one has its default. */
export interface SwitchedProtocols {
  readonly pop?: Partial<ValuesOf<typeof switchedSettings>>;
  readonly manageSieve?: Partial<ValuesOf<typeof switchedSettings>>;
  readonly selfService?: Partial<SelfServiceSettings>;
}
export type SwitchedProtocol = keyof SwitchedProtocols;

export const protocolLabels = { pop: 'POP3', manageSieve: 'ManageSieve', selfService: 'self-service' } as const;

export type SwitchedPorts = { readonly [Name in keyof typeof wellKnownSwitchedPorts]: number };

export const wellKnownSwitchedPorts = { pop3: 110, pop3s: 995, sieve: 4190, selfService: 444 } as const;
export const CONSOLE_PORT = 8_443;
const IMAP_PORT = 143;
const HIGHEST_PORT = 65_535;
/** If the port offset pushes 4190 beyond the valid range, 190 plus the offset is used instead. */
const BACK_INTO_RANGE = 4_000;
/** The same for the console's port. */
const LOW_CONSOLE_PORT = 445;

interface OwnPorts extends Partial<SwitchedPorts> {
  readonly imap: number;
  readonly apiTls?: number;
  readonly console?: number;
}

/** A host's ports: those in its file, or else the well-known ones with the same offset as its IMAP port. */
export function switchedPortsOf(own: OwnPorts): SwitchedPorts {
  const port = (name: keyof SwitchedPorts): number => {
    const shifted = own.imap - IMAP_PORT + wellKnownSwitchedPorts[name];
    return own[name] ?? (shifted > HIGHEST_PORT ? shifted - BACK_INTO_RANGE : shifted);
  };
  return { pop3: port('pop3'), pop3s: port('pop3s'), sieve: port('sieve'), selfService: port('selfService') };
}

/** The console's port while the users have `apiTls`. Undefined if the host serves no console over TLS. */
export function separateConsolePort({ imap, apiTls, console }: OwnPorts): number | undefined {
  if (apiTls === undefined) return undefined;
  const offset = imap - IMAP_PORT;
  return console ?? offset + (offset + CONSOLE_PORT > HIGHEST_PORT ? LOW_CONSOLE_PORT : CONSOLE_PORT);
}

/** The port of the console and its API over TLS. The users have `apiTls` whenever this is another one. */
export function consolePortOf(own: OwnPorts, { selfService }: SwitchedProtocols): number | undefined {
  return selfService?.usesPort443 ? separateConsolePort(own) : own.apiTls;
}

/** The ports that `usesPort443` needs besides those in a host's file. */
export function furtherWebPorts(own: OwnPorts | undefined, { selfService }: SwitchedProtocols): readonly number[] {
  const consolePort = own && selfService?.usesPort443 ? separateConsolePort(own) : undefined;
  return own === undefined || consolePort === undefined ? [] : [switchedPortsOf(own).selfService, consolePort];
}

/** A host's ports, with those of exactly the enabled switched protocols. `selfService` is the one to tell users. */
export function withOpenPorts<P extends OwnPorts>(
  own: P,
  on: SwitchedProtocols,
): Omit<P, keyof SwitchedPorts> & Partial<SwitchedPorts> {
  const { pop3, pop3s, sieve, selfService } = switchedPortsOf(own);
  const { pop3: _pop3, pop3s: _pop3s, sieve: _sieve, selfService: _selfService, ...always } = own;
  const hasConsoleMoved = consolePortOf(own, on) !== own.apiTls;
  return {
    ...always,
    ...(on.pop?.isEnabled && { pop3, pop3s }),
    ...(on.manageSieve?.isEnabled && { sieve }),
    ...(on.selfService?.isEnabled && { selfService: (hasConsoleMoved && own.apiTls) || selfService }),
  };
}
