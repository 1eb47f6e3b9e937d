/** The consent to a message's remote pictures: for this message, or for all of its author. */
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
      if (author === undefined) return undefined;
      const [loaded, trusted] = await Promise.all([
        callAction('senders', {}, { signal }).catch(() => undefined),
        callAction('picture-senders', {}, { signal }).catch(() => []),
      ]);
      if (loaded && !isListed(author, loaded.blocked) && isListed(author, [...loaded.allowed, ...trusted])) onAllow();
      return loaded;
    },
    [author],
  );
  const allowAuthor = async (address: string): Promise<void> => {
    await callAction('set-picture-sender', { sender: address, isOn: true });
    onAllow();
    const undo = () => void callAction('set-picture-sender', { sender: address, isOn: false }).catch(showError);
    showToast({ text: t.picturesAllowed(address), undo });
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
