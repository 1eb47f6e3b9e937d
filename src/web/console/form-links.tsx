/** From a sentence that names a command to its form, with what is known already filled in. */

/** By the names of parameters. A form leaves out what its command does not ask. */
export type Typed = Readonly<Record<string, string>>;

const COMMAND = /\b([A-Z][a-z]+-[A-Z][A-Za-z]+)\b/;

/** The part of the page's address behind the #. */
export function formAddress(command: string, typed: Typed): string {
  return `#commands/${command}?${new URLSearchParams(typed).toString()}`;
}

export function formIn(address: string): {
  readonly name: string;
  readonly typed: Typed;
} {
  const [name = '', typed] = address.split('?');
  return { name, typed: Object.fromEntries(new URLSearchParams(typed)) };
}

/** `text`, and when it names a command, a button for each of `forms`: what to fill in there. */
export function Advice({ text, forms }: { text: string; forms: readonly Typed[] }) {
  const [, command] = COMMAND.exec(text) ?? [];
  return (
    <>
      <p>{text}</p>
      {command !== undefined && (
        <p class="actions">
          {forms.map((typed) => (
            <a key={formAddress(command, typed)} class="button" href={formAddress(command, typed)}>
              {command}
              {forms.length > 1 && ` (${[...new Set(Object.values(typed))].join(', ')})`}
            </a>
          ))}
        </p>
      )}
    </>
  );
}
