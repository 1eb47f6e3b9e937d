/** The consent to a message's remote pictures: for this message, or for its author through the user's allow list. */
import { Icon } from '../../parts/icon.tsx';
import { t } from '../../parts/texts/message.ts';
import { callAction } from '../client/actions.ts';
import { showError, showToast } from '../ui/toasts.tsx';
import { useLoaded } from '../ui/use-loaded.tsx';
import type { Content } from './content.ts';
import { isListed, listableAuthor } from './sender-checks.ts';

export function RemotePictures({
  content,
  isJunk,
  onAllow,
}: {
  content: Content;
  isJunk: boolean;
  onAllow: () => void;
}) {
  const author = isJunk ? undefined : listableAuthor(content);
  const { value: lists, status } = useLoaded(
    async (signal) => {
      // Without the lists, the pictures can still be loaded for this message.
      const loaded = author ? await callAction('senders', {}, { signal }).catch(() => undefined) : undefined;
      if (author && loaded && isListed(author, loaded.allowed)) onAllow();
      return loaded;
    },
    [author],
  );
  const allowAuthor = async (address: string): Promise<void> => {
    await callAction('add-senders', { list: 'allowed', text: address });
    onAllow();
    const undo = () => void callAction('remove-sender', { list: 'allowed', entry: address }).catch(showError);
    showToast({ text: t.senderAllowed(address), undo });
  };
  const isOffered =
    author !== undefined && (status !== undefined || (lists !== undefined && !isListed(author, lists.blocked)));
  return (
    <div class="letter-notice">
      <Icon name="shield" />
      <p>{t.remoteBlocked}</p>
      <div class="letter-choices">
        <button type="button" class="small" onClick={onAllow}>
          {t.loadPictures}
        </button>
        {isOffered && (
          <button type="button" class="small" onClick={() => void allowAuthor(author).catch(showError)}>
            {t.alwaysLoadPictures}
          </button>
        )}
      </div>
    </div>
  );
}
