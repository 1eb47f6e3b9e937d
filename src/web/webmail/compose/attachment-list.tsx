/** A draft's attachments, with the progress and the errors of their uploads. */
import { Icon } from '../../parts/icon.tsx';
import { t as common } from '../../parts/texts/common.ts';
import { t } from '../../parts/texts/compose.ts';
import { formatSize } from '../../parts/texts/parts.ts';
import { IconButton } from '../ui/controls.tsx';
import { usedAttachments } from './draft/draft.ts';
import type { OpenDraft } from './open-draft.ts';

export function AttachmentList({ open }: { open: OpenDraft }) {
  const { files } = open;
  const listed = usedAttachments(open.draft).filter(({ cid, blob }) => cid === null || blob === null);
  if (listed.length === 0) return null;
  return (
    <ul class="draft-files" aria-label={t.attachments}>
      {listed.map(({ key, name, size, blob }) => {
        const [upload, error] = [files.uploads.get(key), files.errors.get(key)];
        const hasFailed = blob === null && upload === undefined;
        return (
          <li key={key} class={hasFailed ? 'bad' : ''}>
            <Icon name={hasFailed ? 'warning' : 'file'} />
            <div>
              <bdi title={name}>{name}</bdi>
              {upload && <progress value={upload.fraction} aria-label={t.uploading(name)} />}
              {blob && <span class="quiet">{formatSize(size)}</span>}
              {hasFailed && <span role="alert">{error ?? t.attachAgain}</span>}
            </div>
            {error && <IconButton icon="refresh" label={common.retry} onClick={() => files.startUpload(key)} />}
            <IconButton icon="close" label={t.remove(name)} onClick={() => files.remove(key)} />
          </li>
        );
      })}
    </ul>
  );
}
