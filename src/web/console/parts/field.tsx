/** A parameter as a labelled input. Task dialogs, search forms and the forms of commands share it. */

import { useEffect, useId, useRef, useState } from 'preact/hooks';
import { textOf as textOfFile } from '../../../base/text/file-text.ts';
import { Fault } from '../../parts/layout.tsx';
import { KEY_BYTES, keyFileText } from '../archive-key.ts';
import { download } from '../download.ts';
import { labelOf, spaced, textOf } from '../labels.ts';
import { useQuery, useSettled } from '../query.ts';
import type { Typed } from '../route.ts';
import { scaledPhoto } from '../scaled-photo.ts';
import { errorMessageOf, type Property } from '../server.ts';
import type { FieldSpec } from '../task.ts';

const SUGGESTIONS = 8;
const KEY_FILE = 'archive.key';
const PASSWORD_LENGTH = 16;
/** 32 characters, so that every one is equally likely, and none looks like another. */
const PASSWORD_ALPHABET = 'abcdefghijkmnpqrstuvwxyz23456789';

export interface FieldProps extends FieldSpec {
  readonly property: Property;
  readonly value: string;
  /** Shows the parameter's name beside the label. */
  readonly showsName?: boolean;
  /** `fileName`: the name of the file that `value` was read from. */
  readonly onType: (value: string, fileName?: string) => void;
}

interface InputProps extends FieldProps {
  readonly common: { readonly id: string; readonly required: boolean; readonly 'aria-describedby'?: string };
}

export function Field(props: FieldProps) {
  const { name, label = labelOf(name), help, property, isRequired = false, showsName, unset } = props;
  const id = useId();
  const common = { id, required: isRequired, ...(help && { 'aria-describedby': `${id}-help` }) };
  const isBox = property.type === 'boolean' && unset === undefined;
  return (
    <div class={isBox ? 'field box' : 'field'}>
      <label for={id} class={isRequired ? 'required' : undefined}>
        {label}
        {showsName && <code>{` -${name}`}</code>}
      </label>
      {isBox ? <Box {...props} common={common} /> : <Input {...props} common={common} />}
      {help && (
        <p class="quiet" id={`${id}-help`}>
          {help}
        </p>
      )}
    </div>
  );
}

function Box({ common, property, value, onType }: InputProps) {
  return (
    <input
      {...common}
      type="checkbox"
      checked={value === '' ? property.default === true : value === 'true'}
      onChange={({ currentTarget: { checked } }) => onType(checked === property.default ? '' : String(checked))}
    />
  );
}

function Input(props: InputProps) {
  const { common, property, value, onType, choices = choicesIn(property), unset, suggests } = props;
  if (choices !== undefined) {
    return (
      <select {...common} value={value} onChange={(event) => onType(event.currentTarget.value)}>
        {unset !== undefined && <option value="">{unset}</option>}
        {Object.entries(choices).map(([choice, label]) => (
          <option key={choice} value={choice}>
            {label}
          </option>
        ))}
      </select>
    );
  }
  if (['file', 'key-file', 'picture'].includes(property.format ?? '')) return <FileInput {...props} />;
  if (property.format === 'password') return <Password {...props} />;
  if (props.kind === 'lines')
    return <textarea {...common} rows={4} value={value} onInput={(event) => onType(event.currentTarget.value)} />;
  const list = `${common.id}-list`;
  return (
    <>
      <input
        {...common}
        {...(props.kind === 'time' ? { type: 'datetime-local' } : { type: 'text' })}
        autoComplete="off"
        autoCapitalize="none"
        spellcheck={false}
        inputMode={property.type === 'integer' || property.type === 'number' ? 'numeric' : 'text'}
        list={suggests && list}
        value={value}
        onInput={(event) => onType(event.currentTarget.value)}
      />
      {suggests && <Suggestions id={list} kind={suggests} text={value} />}
    </>
  );
}

function choicesIn({ type, enum: values }: Property): Typed | undefined {
  if (type === 'boolean') return { true: 'Yes', false: 'No' };
  return values && Object.fromEntries(values.map((value) => [value, spaced(value)]));
}

/** A generated key is saved, and then fills the field as if that file had been chosen. */
function FileInput({ common, property, onType }: InputProps) {
  const input = useRef<HTMLInputElement>(null);
  const [fault, setFault] = useState('');
  const isPicture = property.format === 'picture';
  const contentOf = async (file: File) =>
    isPicture ? await scaledPhoto(file) : textOfFile(new Uint8Array(await file.arrayBuffer()));
  const read = async (file: File | undefined): Promise<void> => {
    setFault('');
    try {
      onType(file ? await contentOf(file) : '', file?.name);
    } catch (error) {
      setFault(errorMessageOf(error));
      if (input.current !== null) input.current.value = '';
      onType('');
    }
  };
  const generate = (): void => {
    const file = new File([keyFileText(crypto.getRandomValues(new Uint8Array(KEY_BYTES)))], KEY_FILE);
    download(file);
    const chosen = new DataTransfer();
    chosen.items.add(file);
    if (input.current !== null) input.current.files = chosen.files;
    void read(file);
  };
  const field = (
    <input
      {...common}
      ref={input}
      type="file"
      accept={isPicture ? 'image/*' : undefined}
      onChange={(event) => void read(event.currentTarget.files?.[0])}
    />
  );
  return (
    <>
      {property.format === 'key-file' ? (
        <div class="beside">
          {field}
          <button type="button" onClick={generate}>
            Generate
          </button>
        </div>
      ) : (
        field
      )}
      <Fault text={fault} />
    </>
  );
}

/** A generated password is shown, because the administrator has to pass it on. */
function Password({ common, name, generates, value, onType }: InputProps) {
  const [generated, setGenerated] = useState<string>();
  const use = (password: string): void => {
    setGenerated(password);
    onType(password);
  };
  return (
    <div class="beside">
      <input
        {...common}
        {...(generated === value ? { type: 'text' } : { type: 'password' })}
        autoComplete={name.startsWith('Old') ? 'current-password' : 'new-password'}
        spellcheck={false}
        value={value}
        onInput={(event) => onType(event.currentTarget.value)}
      />
      {generates && <GenerateButton shown={generated === value ? value : undefined} onGenerate={use} />}
    </div>
  );
}

/** `shown`: the generated password in the field. It is replaced if the minimum length arrives after the click. */
function GenerateButton({ shown, onGenerate }: { shown: string | undefined; onGenerate: (password: string) => void }) {
  const minimum = useQuery('Get-OrganizationConfig').answer?.rows[0]?.['MinPasswordLength'];
  const length = Math.max(PASSWORD_LENGTH, Number(minimum ?? 0));
  const generate = (): void => {
    const bytes = crypto.getRandomValues(new Uint8Array(length));
    onGenerate(Array.from(bytes, (byte) => PASSWORD_ALPHABET[byte % PASSWORD_ALPHABET.length]).join(''));
  };
  useEffect(() => {
    if (shown !== undefined && shown.length < length) generate();
  }, [length]);
  return (
    <button type="button" onClick={generate}>
      Generate
    </button>
  );
}

/** In a list separated by commas, the last item is completed. */
function Suggestions({ id, kind, text }: { id: string; kind: 'users' | 'groups'; text: string }) {
  const before = text.slice(0, text.lastIndexOf(',') + 1);
  const wanted = useSettled(text.slice(before.length).trim());
  const command = kind === 'users' ? 'Get-MailboxStatistics' : 'Get-DistributionGroup';
  const { answer } = useQuery(command, { Anr: wanted, ResultSize: SUGGESTIONS }, { isOff: wanted === '' });
  return (
    <datalist id={id}>
      {answer?.rows.map((row) => (
        <option key={row['Identity']} value={`${before}${textOf(row['Identity'])}`} label={textOf(row['Name'])} />
      ))}
    </datalist>
  );
}
