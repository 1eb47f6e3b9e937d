/** The dialogs that import a file into a calendar or an address book, and export one. */
import { useRef, useState } from 'preact/hooks';
import { useLostFocus } from '../../parts/focus.tsx';
import { formatNumber } from '../../parts/texts/catalogue.ts';
import { t as common } from '../../parts/texts/common.ts';
import { t } from '../../parts/texts/sharing.ts';
import { ChoiceField } from '../../self-service/forms.tsx';
import type { ImportReport } from '../../self-service/server.ts';
import { getBlob, postBlob, saveBlob } from '../client/blobs.ts';
import { limits } from '../limits.ts';
import { DialogForm, useClosingSignal } from '../ui/dialog-form.tsx';
import { openDialog } from '../ui/dialogs.tsx';
import { showError, showToast } from '../ui/toasts.tsx';
import { type Collection, collections, idOf, labelOf, mayWrite, refOf } from './collections.ts';

type Format = keyof typeof t.formats;
type ReadFile = () => Promise<Blob>;

function transferUrl(route: 'import' | 'export', collection: Collection, more = {}): string {
  return `/transfer/${route}?${new URLSearchParams({ ...refOf(collection), ...more })}`;
}

export function openImport(collection: Collection): void {
  void openDialog(t.importTitle(labelOf(collection)), (close) => <Import choices={[collection]} close={close} />);
}

/** For an attachment. It only adds, because any sender who knows a UID could otherwise change that object. */
export async function openImportOf(kind: Collection['kind'], readFile: ReadFile): Promise<void> {
  await collections.refresh();
  const choices = collections.ofKind(kind).filter(mayWrite);
  if (choices.length === 0) return showError(collections.error);
  await openDialog(t.addTo[kind], (close) => <Import choices={choices} readFile={readFile} close={close} />);
}

/** Renders nothing if there is no choice. */
export function CollectionField(props: {
  choices: Collection[];
  value: Collection;
  onChange: (to: Collection) => void;
}) {
  const { choices, value, onChange } = props;
  if (choices.length < 2) return null;
  const named = choices.map((each) => [idOf(each), labelOf(each)] as const);
  const choose = (id: string): void => onChange(choices.find((each) => idOf(each) === id) ?? value);
  return <ChoiceField label={t.kinds[value.kind]} choices={named} value={idOf(value)} onChange={choose} />;
}

function Import({ choices, readFile, close }: { choices: Collection[]; readFile?: ReadFile; close: () => void }) {
  const [collection, setCollection] = useState(choices[0]!);
  const [uploaded, setUploaded] = useState<number>();
  const [report, setReport] = useState<ImportReport>();
  const input = useRef<HTMLInputElement>(null);
  const signal = useClosingSignal();
  const submit = async (): Promise<void> => {
    setUploaded(0);
    try {
      const file = (await readFile?.()) ?? input.current!.files![0]!;
      // Closing the dialog cancels an upload. After it, the server finishes the import in any case.
      const upload = new AbortController();
      const cancel = (): void => upload.abort();
      signal.addEventListener('abort', cancel);
      const onProgress = (fraction: number): void => {
        setUploaded(fraction);
        if (fraction >= 1) signal.removeEventListener('abort', cancel);
      };
      const options = { signal: upload.signal, onProgress, idleMs: limits.importMs };
      const url = transferUrl('import', collection, readFile && { existing: 'keep' });
      const result = await postBlob<ImportReport>(url, file, options);
      if (signal.aborted) showToast({ text: summaryOf(result), isError: result.skippedCount > 0 });
      setReport(result);
    } finally {
      setUploaded(undefined);
      void collections.refresh();
    }
  };
  if (report) return <Report report={report} close={close} />;
  const { kind } = collection;
  return (
    <DialogForm verb={t.import} onSubmit={submit} onCancel={() => close()}>
      <CollectionField choices={choices} value={collection} onChange={setCollection} />
      {!readFile && (
        <label class="field">
          {t.fileOf[kind]}
          <input ref={input} type="file" required accept={kind === 'calendar' ? '.ics,.ical' : '.vcf,.vcard,.csv'} />
        </label>
      )}
      <p class="quiet">{(readFile ? t.attachmentHelp : t.importHelp)[kind]}</p>
      {uploaded !== undefined && (
        <div class="field quiet" role="status">
          {uploaded < 1 ? t.uploading : t.importing}
          <progress key={uploaded < 1} aria-label={t.import} {...(uploaded < 1 && { value: uploaded })} />
        </div>
      )}
    </DialogForm>
  );
}

function summaryOf({ added, updated, unchanged, skippedCount }: ImportReport): string {
  return t.imported(...[added, updated, unchanged, skippedCount].map(formatNumber));
}

function Report({ report, close }: { report: ImportReport; close: () => void }) {
  const { skipped, skippedCount, warnings } = report;
  const isComplete = skippedCount + warnings.length === 0;
  return (
    <>
      <p
        class={isComplete ? 'notice good' : 'notice weak'}
        role="status"
        tabIndex={-1}
        ref={useLostFocus<HTMLParagraphElement>()}
      >
        {summaryOf(report)}
      </p>
      <Remarks title={t.skipped} remarks={skipped} unlisted={skippedCount - skipped.length} />
      <Remarks title={t.warnings} remarks={warnings} unlisted={0} />
      <div class="dialog-foot">
        <div class="actions">
          <button type="submit" onClick={() => close()}>
            {common.close}
          </button>
        </div>
      </div>
    </>
  );
}

function Remarks({ title, remarks, unlisted }: { title: string; remarks: ImportReport['skipped']; unlisted: number }) {
  if (remarks.length === 0) return null;
  return (
    <section class="remarks" aria-label={title}>
      <h3>{title}</h3>
      <ul>
        {remarks.map(({ line, name, reason }, index) => (
          <li key={index}>
            <span class="quiet">{t.line(line)}</span>
            <div>
              <bdi>{name}</bdi>
              <p class="sentence quiet">{reason}.</p>
            </div>
          </li>
        ))}
      </ul>
      {unlisted > 0 && <p class="quiet">{t.moreSkipped(unlisted)}</p>}
    </section>
  );
}

export function openExport(collection: Collection): void {
  void openDialog(t.exportTitle(labelOf(collection)), (close) => <Export collection={collection} close={close} />);
}

function Export({ collection, close }: { collection: Collection; close: () => void }) {
  const formats: Format[] = collection.kind === 'calendar' ? ['ics'] : ['vcf', 'csv'];
  const [format, setFormat] = useState(formats[0]!);
  const signal = useClosingSignal();
  const submit = async (): Promise<void> => {
    const file = await getBlob(transferUrl('export', collection, { format }), { signal });
    saveBlob(file, `${labelOf(collection).replace(/[\p{Cc}\p{Bidi_Control}/\\]/gu, '_')}.${format}`);
    close();
  };
  const choices = formats.map((each) => [each, t.formats[each]] as const);
  return (
    <DialogForm verb={t.export} onSubmit={submit} onCancel={() => close()}>
      <ChoiceField label={t.format} choices={choices} value={format} onChange={setFormat} />
    </DialogForm>
  );
}
