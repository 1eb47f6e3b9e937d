/**
 * "Add a machine": creates a join token and shows the command to run on the new machine. Most clusters keep the CA key
 * off the machines. The administrator then selects its file, which is sent with this one request.
 */

import { useState } from 'preact/hooks';
import type { Row } from '../../../admin/command.ts';
import { textOf } from '../../../base/text/file-text.ts';
import { CommandLine } from '../../parts/copy.tsx';
import { BusyButton } from '../../parts/focus.tsx';
import { Fault } from '../../parts/layout.tsx';
import { errorMessageOf } from '../server.ts';
import { mayRun, useSession } from '../session.ts';

export function AddMachine() {
  const session = useSession();
  const [token, setToken] = useState<Row>();
  const [fault, setFault] = useState('');
  const [isBusy, setIsBusy] = useState(false);
  const make = async (key: File | undefined): Promise<void> => {
    setIsBusy(true);
    setFault('');
    setToken(undefined);
    try {
      const parameters = key === undefined ? {} : { AuthorityKey: textOf(new Uint8Array(await key.arrayBuffer())) };
      setToken((await session.server.run('New-ClusterToken', parameters)).rows[0]);
    } catch (error) {
      setFault(errorMessageOf(error));
    }
    setIsBusy(false);
  };
  if (!mayRun(session, 'New-ClusterToken')) return null;
  return (
    <section class="add-machine" aria-label="Add a machine">
      <BusyButton isBusy={isBusy} onClick={() => void make(undefined)}>
        Add a machine
      </BusyButton>
      {token !== undefined && (
        <>
          <p role="status">Run this as root on the new machine. It is valid once, for one hour.</p>
          <CommandLine line={String(token['Command'])} />
        </>
      )}
      {fault !== '' && (
        <>
          <Fault text={fault} />
          <label>
            CA key (ca/key.pem){' '}
            <input type="file" accept=".pem" onChange={(event) => void make(event.currentTarget.files?.[0])} />
          </label>
        </>
      )}
    </section>
  );
}
