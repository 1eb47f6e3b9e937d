/**
 * "Add a machine": a token for a new one, as the line to type there. Most clusters keep the key of their authority off
 * the machines. Then the person has it in a file, which is read here and sent with this one request.
 */
import { useState } from 'preact/hooks';
import { CommandLine } from './command-form.tsx';
import { BusyButton } from './focus.tsx';
import { type Row, type Server, sentenceOf } from './server.ts';

export function AddMachine({ server }: { server: Server }) {
  const [token, setToken] = useState<Row>();
  const [fault, setFault] = useState('');
  const [isBusy, setIsBusy] = useState(false);
  const make = async (key: File | undefined): Promise<void> => {
    setIsBusy(true);
    setFault('');
    setToken(undefined);
    try {
      const parameters = key === undefined ? {} : { AuthorityKey: await key.text() };
      setToken((await server.run('New-ClusterToken', parameters)).rows[0]);
    } catch (error) {
      setFault(sentenceOf(error));
    }
    setIsBusy(false);
  };
  return (
    <section class="add-machine" aria-label="Add a machine">
      <BusyButton isBusy={isBusy} onClick={() => void make(undefined)}>
        Add a machine
      </BusyButton>
      {token !== undefined && (
        <>
          <p role="status">Type this on the new machine, as root, within an hour. It works once.</p>
          <CommandLine line={String(token['Command'])} />
        </>
      )}
      {fault !== '' && (
        <>
          <p role="alert">{fault}</p>
          <label>
            The file ca/key.pem{' '}
            <input type="file" accept=".pem" onChange={(event) => void make(event.currentTarget.files?.[0])} />
          </label>
        </>
      )}
    </section>
  );
}
