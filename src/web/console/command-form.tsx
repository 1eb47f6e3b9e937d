/**
 * A command as a form, made from its description. What changes something is first asked what it would do (-WhatIf);
 * only then there is a button that does it. Whatever is typed afterwards takes that button away again.
 */
import { useState } from 'preact/hooks';
import { Field, givenOf } from './command-field.tsx';
import { commandLine, type Given } from './command-line.ts';
import { BusyButton, useLostFocus } from './focus.tsx';
import type { Typed } from './form-links.tsx';
import { ObjectsTable, Warnings } from './objects.tsx';
import { newsSince, type Preview, previewOf } from './preview.ts';
import { type Answer, type Command, type Server, sentenceOf } from './server.ts';
import { shareIn } from './words.ts';

/** `known`: filled in already. */
export function CommandForm({ server, command, known }: { server: Server; command: Command; known: Typed }) {
  const { name, synopsis, description, changes, parameters } = command;
  const [typed, setTyped] = useState(known);
  /** In a shell a file is given by its name. */
  const [fileNames, setFileNames] = useState<Typed>({});
  /** What is typed while the answer is on its way was not asked about. */
  const [asked, setAsked] = useState<Typed>();
  const title = useLostFocus<HTMLHeadingElement>();
  const { answer, preview, news, fault, isBusy, progress, run, show, act, forget } = useAnswer(server, name);
  const given = givenOf(parameters.properties, typed);
  // It stands for the yes of somebody who was told what will happen: here that is the second button.
  const hasForce = Object.hasOwn(parameters.properties, 'Force');
  const fields = Object.entries(parameters.properties).filter(([parameter]) => parameter !== 'Force');
  const submit = (event: Event): void => {
    event.preventDefault();
    setAsked(typed);
    void (changes ? show(given) : run(given));
  };
  return (
    <>
      <p>
        <a href="#commands">All commands</a>
      </p>
      <h2 tabIndex={-1} ref={title}>
        {name}
      </h2>
      <p>{synopsis}</p>
      <details>
        <summary>What it does</summary>
        <p>{description}</p>
      </details>
      <form onSubmit={submit}>
        {fields.map(([parameter, property]) => (
          <Field
            key={parameter}
            name={parameter}
            property={property}
            isRequired={parameters.required?.includes(parameter) ?? false}
            value={typed[parameter] ?? ''}
            onType={(value, fileName = '') => {
              setTyped((now) => ({ ...now, [parameter]: value }));
              setFileNames((now) => ({ ...now, [parameter]: fileName }));
              forget();
            }}
          />
        ))}
        <CommandLine line={commandLine(name, { ...given, ...givenOf(parameters.properties, fileNames) })} />
        <BusyButton type="submit" isBusy={isBusy}>
          {changes ? 'Show what it would do' : 'Run'}
        </BusyButton>
      </form>
      {fault !== '' && <Fault text={fault} />}
      {isBusy && <HowFar line={progress} />}
      {preview !== undefined && asked === typed && (
        <section class="confirm" aria-label="Confirmation">
          {news !== undefined && <News changes={news} />}
          <p role="status">{preview.whatIf}.</p>
          {preview.unread !== undefined && <p>What holds now is not known. {preview.unread}</p>}
          <BusyButton class="does" isBusy={isBusy} onClick={() => void act(given, preview, hasForce)}>
            Do it
          </BusyButton>
        </section>
      )}
      {answer !== undefined && <Done command={command} answer={answer} />}
    </>
  );
}

interface Outcome {
  readonly answer?: Answer;
  readonly preview?: Preview;
  /** Why there is a preview once more, and no answer. */
  readonly news?: readonly string[];
}

function useAnswer(server: Server, name: string) {
  const [outcome, setOutcome] = useState<Outcome>({});
  const [fault, setFault] = useState('');
  const [isBusy, setIsBusy] = useState(false);
  const [progress, setProgress] = useState('');
  const forget = (): void => {
    setOutcome({});
    setFault('');
  };
  const ask = async (asking: () => Promise<Outcome>): Promise<void> => {
    setIsBusy(true);
    setOutcome(({ news: _news, ...others }) => others);
    setProgress('');
    setFault('');
    try {
      setOutcome(await asking());
    } catch (error) {
      setOutcome({});
      setFault(sentenceOf(error));
    }
    setIsBusy(false);
  };
  const answerTo = async (given: Given): Promise<Outcome> => ({ answer: await server.run(name, given, setProgress) });
  const run = (given: Given) => ask(() => answerTo(given));
  const show = (given: Given) => ask(async () => ({ preview: await previewOf(server, name, given) }));
  /** Where somebody else has changed what was `told`, it is told again instead. */
  const act = (given: Given, told: Preview, hasForce: boolean) =>
    ask(async () => {
      if (!hasForce && told.settings === undefined) return await answerTo(given);
      const preview = await previewOf(server, name, given);
      const news = newsSince(told, preview);
      return news === undefined ? await answerTo(hasForce ? { ...given, Force: true } : given) : { preview, news };
    });
  return { ...outcome, fault, isBusy, progress, run, show, act, forget };
}

function News({ changes }: { changes: readonly string[] }) {
  return (
    <div role="alert">
      <p>Something has changed since you looked. Nothing was done yet.</p>
      {changes.map((change) => (
        <p key={change} class="detail">
          {change}
        </p>
      ))}
      <p>It would now:</p>
    </div>
  );
}

/** Of a command that is at work, as it says it itself. */
function HowFar({ line }: { line: string }) {
  const share = shareIn(line);
  return (
    <>
      <p role="status">{line === '' ? 'One moment …' : line}</p>
      {share !== undefined && <progress max={1} value={share} aria-label="How far it is" />}
    </>
  );
}

function Fault({ text }: { text: string }) {
  const place = useLostFocus<HTMLParagraphElement>();
  return (
    <p role="alert" tabIndex={-1} ref={place}>
      {text}
    </p>
  );
}

function Done({ command, answer }: { command: Command; answer: Answer }) {
  const place = useLostFocus<HTMLElement>();
  return (
    <section aria-label="Answer" tabIndex={-1} ref={place}>
      {command.changes && <p role="status">Done.</p>}
      <Warnings answer={answer} />
      {(!command.changes || answer.rows.length > 0) && <ObjectsTable command={command} answer={answer} />}
    </section>
  );
}

export function CommandLine({ line }: { line: string }) {
  const [copied, setCopied] = useState<string>();
  // Only a page that came by TLS or from this machine may write there.
  const { clipboard } = navigator as { clipboard?: Clipboard };
  const copy = async (): Promise<void> => {
    await clipboard?.writeText(line);
    setCopied(line);
  };
  return (
    <p class="line">
      <code>
        {line.split(' ').flatMap((word, index) => [
          index > 0 && ' ',
          <span key={index} class="word">
            {word}
          </span>,
        ])}
      </code>
      {clipboard !== undefined && (
        <button type="button" onClick={() => void copy()}>
          {copied === line ? 'Copied' : 'Copy'}
        </button>
      )}
    </p>
  );
}
