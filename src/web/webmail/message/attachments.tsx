/** The list of a message's attachments. */
import { useState } from 'preact/hooks';
import { Icon } from '../../parts/icon.tsx';
import { t } from '../../parts/texts/message.ts';
import { formatSize } from '../../parts/texts/parts.ts';
import type { BodyPart } from '../client/types.ts';
import { IconButton } from '../ui/controls.tsx';
import type { Content } from './content.ts';
import { fileName, isMessage, isPdf, isText, mayBeRaster } from './file-types.ts';
import { type Pictures, saveAll, saveFile } from './files.ts';
import { messageLimits } from './limits.ts';

interface AttachmentsProps {
  readonly content: Content;
  readonly files: readonly BodyPart[];
  readonly pictures: Pictures | undefined;
  readonly onPreview: (file: BodyPart) => void;
}

export function Attachments({ files, ...rest }: AttachmentsProps) {
  const [shown, setShown] = useState<number>(messageLimits.attachments);
  return (
    <div>
      <ul class="letter-files" aria-label={t.attachments}>
        {files.slice(0, shown).map((file) => (
          <Attachment key={file.partId} file={file} {...rest} />
        ))}
      </ul>
      {files.length > 1 && (
        <div class="letter-file-commands">
          {files.length > shown && (
            <button type="button" class="small bare" onClick={() => setShown(files.length)}>
              <Icon name="unfold" /> {t.allAttachments(files.length)}
            </button>
          )}
          <button type="button" class="small bare" onClick={() => void saveAll(rest.content, files)}>
            <Icon name="download" /> {t.downloadAll}
          </button>
        </div>
      )}
    </div>
  );
}

function Attachment({ content, file, pictures, onPreview }: Omit<AttachmentsProps, 'files'> & { file: BodyPart }) {
  const [name, thumbnail] = [fileName(file), pictures?.get(file.blobId)];
  const save = (): void => void saveFile(content.accountId, file);
  const hasPreview = mayBeRaster(file) || isMessage(file) || isText(file) || isPdf(file);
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
