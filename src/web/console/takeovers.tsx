/** The last takeovers, each with its story: what was noticed, decided and lost, and for how long nobody was served. */
import { useEffect, useState } from 'preact/hooks';
import type { TakeOverStory } from '../../admin/cluster/past-takeovers.ts';
import { type Server, sentenceOf } from './server.ts';

/** `latest`: as the live picture has it. When it changes, there is news. */
export function TakeOvers({ server, latest }: { server: Server; latest: TakeOverStory | undefined }) {
  const [stories, setStories] = useState<readonly TakeOverStory[]>();
  const [fault, setFault] = useState('');
  const news = latest === undefined ? '' : `${latest.storageGroup} ${latest.epoch} ${latest.unservedMs}`;
  useEffect(() => {
    const show = (told: readonly TakeOverStory[]): void => {
      setStories(told);
      setFault('');
    };
    server.takeOvers().then(show, (error: unknown) => setFault(sentenceOf(error)));
  }, [server, news]);
  return (
    <>
      <h2>Takeovers</h2>
      {fault !== '' && <p role="alert">{fault}</p>}
      {stories?.length === 0 && <p class="quiet">No other copy has taken over yet.</p>}
      <ol class="takeovers">
        {stories?.map((story) => (
          <TakeOver key={`${story.storageGroup} ${story.epoch}`} story={story} />
        ))}
      </ol>
    </>
  );
}

function TakeOver({ story }: { story: TakeOverStory }) {
  const { storageGroup, atMs, to, noticed, decided, lost, unservedMs } = story;
  const waited = unservedMs === null ? `not known: ${to} has not said that it serves` : seconds(unservedMs);
  const facts = { Noticed: noticed, Decided: decided, Lost: lost, 'Nobody was served for': waited };
  return (
    <li>
      <h3>
        <time dateTime={new Date(atMs).toISOString()}>{new Date(atMs).toLocaleString()}</time>
        {` ${storageGroup} went to ${to}`}
      </h3>
      <dl>
        {Object.entries(facts).map(([name, fact]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{fact}</dd>
          </div>
        ))}
      </dl>
    </li>
  );
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`;
}
