/** The list of a message's attachments. */
import { useState } from 'preact/hooks';
import { Icon } from '../../parts/icon.tsx';
import { t } from '../../parts/texts/message.ts';
import { formatSize } from '../../parts/texts/parts.ts';
import type { BodyPart } from '../client/types.ts';
import { IconButton } from '../ui/controls.tsx';
import { fileName, isMessage, isText, mayBeRaster } from './file-types.ts';
import { type Pictures, saveFile } from './files.ts';
import { messageLimits } from './limits.ts';

interface AttachmentsProps {
  readonly accountId: string;
  readonly files: readonly BodyPart[];
  readonly pictures: Pictures | undefined;
  readonly onPreview: (file: BodyPart) => void;
}

export function Attachments({ files, ...rest }: AttachmentsProps) {
  const [shown, setShown] = useState<number>(messageLimits.attachments);
  return (
    <ul class="letter-files" aria-label={t.attachments}>
      {files.slice(0, shown).map((file) => (
        <Attachment key={file.partId} file={file} {...rest} />
      ))}
      {files.length > shown && (
        <li>
          <button type="button" onClick={() => setShown(files.length)}>
            {t.allAttachments(files.length)}
          </button>
        </li>
      )}
    </ul>
  );
}

function Attachment({ accountId, file, pictures, onPreview }: Omit<AttachmentsProps, 'files'> & { file: BodyPart }) {
  const [name, thumbnail] = [fileName(file), pictures?.get(file.blobId)];
  const save = (): void => void saveFile(accountId, file);
  const hasPreview = mayBeRaster(file) || isMessage(file) || isText(file);
  return (
    <li>
      <button type="button" onClick={hasPreview ? () => onPreview(file) : save}>
        {thumbnail ? <img src={thumbnail} alt="" /> : <Icon name={isMessage(file) ? 'mail' : 'file'} />}
        <span>
          {name} <span class="quiet letter-file-size">{formatSize(file.size)}</span>
        </span>
      </button>
      <IconButton icon="download" label={t.downloadFile(name)} onClick={save} />
    </li>
  );
}
