/** The POP3 and ManageSieve listeners, which administrators enable and disable through this host's settings files. */
import type { FrontOptions } from '../../access/front/front.ts';
import { SwitchedFront } from '../../access/front/switched-front.ts';
import { manageSieveProtocol } from '../../access/managesieve/managesieve-greeting.ts';
import { pop3Protocol } from '../../access/pop3/pop3-greeting.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import type { ClientPorts } from '../../platform/config/config.ts';
import type { LoginProtocol } from '../../settings/protocol-settings.ts';
import {
  defaultSwitchedSettings,
  protocolLabels,
  type SwitchedProtocol,
  switchedPortsOf,
  withOpenPorts,
} from '../../settings/switched-protocols.ts';
import { localSettings } from '../common/local-settings.ts';

interface SwitchedFrontsOptions extends Omit<FrontOptions, 'protocol' | 'listeners' | 'limits' | 'verify'> {
  readonly loginsBy: (protocol: LoginProtocol) => FrontOptions['verify'];
  readonly dataFolder: string;
  readonly clients: ClientPorts;
  readonly onChange: () => void;
}

/** A front listens only after its `follow`. `openPorts` returns all ports of this host that should be open now. */
export function switchedFronts({ dataFolder, clients, loginsBy, ...shared }: SwitchedFrontsOptions) {
  const noted = (name: SwitchedProtocol) =>
    localSettings(hostFiles[name](dataFolder), defaultSwitchedSettings, shared.clock);
  const settings = { pop: noted('pop'), manageSieve: noted('manageSieve') };
  const selfService = noted('selfService');
  const front = (name: keyof typeof settings, own: Pick<FrontOptions, 'protocol' | 'listeners'>) => {
    const limits = settings[name];
    return new SwitchedFront({
      ...shared,
      ...own,
      label: protocolLabels[name],
      verify: loginsBy(protocolLabels[name]),
      limits,
      isOn: () => limits().isEnabled,
    });
  };
  const at = (port: number, implicitTls = false) => ({ address: clients.address, port, implicitTls });
  const { pop3, pop3s, sieve } = switchedPortsOf(clients);
  return {
    fronts: [
      front('pop', { protocol: pop3Protocol, listeners: [at(pop3), at(pop3s, true)] }),
      front('manageSieve', { protocol: manageSieveProtocol, listeners: [at(sieve)] }),
    ],
    openPorts: () =>
      withOpenPorts(clients, { pop: settings.pop(), manageSieve: settings.manageSieve(), selfService: selfService() }),
  };
}
