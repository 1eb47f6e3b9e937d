/** The dialogs that show a picture, a PDF, a text file, an attached message, or a message's source. */
import type { FunctionComponent } from 'preact';
import { Icon } from '../../parts/icon.tsx';
import { t } from '../../parts/texts/message.ts';
import { download } from '../client/blobs.ts';
import { openDialog } from '../ui/dialogs.tsx';
import { useLoaded } from '../ui/use-loaded.tsx';
import { Body } from './body.tsx';
import { type Content, loadContent } from './content.ts';
import { decodeText, fileName, isMessage, isPdf, mayBeRaster } from './file-types.ts';
import { loadPicture, messageFile, type StoredFile, saveFile } from './files.ts';
import { HeaderFields } from './headers.tsx';
import { messageLimits } from './limits.ts';
import { PdfPreview } from './pdf-preview.tsx';

interface PreviewProps {
  readonly accountId: string;
  readonly file: StoredFile;
}

export function openPreview(accountId: string, file: StoredFile): void {
  const View = isMessage(file) ? AttachedMessage : isPdf(file) ? PdfPreview : mayBeRaster(file) ? Picture : TextFile;
  open(fileName(file), View, { accountId, file });
}

export function openSource(content: Content): void {
  open(t.source, TextFile, { accountId: content.accountId, file: messageFile(content) });
}

function open(title: string, View: FunctionComponent<PreviewProps>, props: PreviewProps): void {
  void openDialog(title, () => (
    <div class="letter-content letter-preview">
      <button type="button" class="small" onClick={() => void saveFile(props.accountId, props.file)}>
        <Icon name="download" /> {t.download}
      </button>
      <View {...props} />
    </div>
  ));
}

function Picture({ accountId, file }: PreviewProps) {
  const { value: url, status } = useLoaded((signal) => loadPicture(accountId, file, signal), []);
  return status ?? (url ? <img src={url} alt={fileName(file)} /> : <p>{t.noPreview}</p>);
}

async function loadText({ accountId, file }: PreviewProps, signal: AbortSignal) {
  const blob = await download(accountId, file.blobId ?? '', { signal });
  const bytes = await blob.slice(0, messageLimits.sourceBytes).arrayBuffer();
  return { text: decodeText(new Uint8Array(bytes), file.charset), isCut: blob.size > bytes.byteLength };
}

function TextFile(props: PreviewProps) {
  const { value, status } = useLoaded((signal) => loadText(props, signal), []);
  return (
    status ?? (
      <>
        {value?.isCut && <p class="letter-notice weak">{t.fileTruncated}</p>}
        <pre>{value?.text}</pre>
      </>
    )
  );
}

function AttachedMessage({ accountId, file }: PreviewProps) {
  const source = { accountId, blobId: file.blobId ?? '' };
  const { value: content, status } = useLoaded((signal) => loadContent(source, false, signal), []);
  if (content === undefined) return status;
  return (
    <>
      <HeaderFields content={content} />
      <Body content={content} terms={[]} onPreview={(inner) => openPreview(accountId, inner)} />
    </>
  );
}
