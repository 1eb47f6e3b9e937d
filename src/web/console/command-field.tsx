/** A parameter as a field of a form, and what was typed there as its value. */
import type { Given } from './command-line.ts';
import type { Typed } from './form-links.tsx';
import type { Property } from './server.ts';

export interface FieldProps {
  readonly name: string;
  readonly property: Property;
  readonly isRequired: boolean;
  readonly value: string;
  /** `fileName`: of the file that has this text. */
  readonly onType: (value: string, fileName?: string) => void;
}

export function Field({ name, property, isRequired, value, onType }: FieldProps) {
  const id = `field-${name}`;
  const help = `${id}-help`;
  const common = { id, 'aria-describedby': help, required: isRequired };
  const choices = property.type === 'boolean' && property.default === undefined ? ['true', 'false'] : property.enum;
  return (
    <div class="field">
      <label for={id}>
        {name}
        {isRequired && <span class="quiet"> (needed)</span>}
      </label>
      {choices !== undefined ? (
        <select {...common} value={value} onChange={(event) => onType(event.currentTarget.value)}>
          <option value="">{isRequired ? 'Choose' : 'As it is'}</option>
          {choices.map((choice) => (
            <option key={choice}>{choice}</option>
          ))}
        </select>
      ) : property.type === 'boolean' ? (
        <input
          {...common}
          type="checkbox"
          checked={value === '' ? property.default === true : value === 'true'}
          onChange={({ currentTarget: { checked } }) => onType(checked === property.default ? '' : String(checked))}
        />
      ) : property.format === 'file' ? (
        <input {...common} type="file" onChange={(event) => void readFile(event.currentTarget.files?.[0], onType)} />
      ) : (
        <input
          {...common}
          {...kindOf(name, property)}
          value={value}
          onInput={(event) => onType(event.currentTarget.value)}
        />
      )}
      <p class="quiet" id={help}>
        {property.description}
        {property.type === 'array' && ' Several are separated by commas.'}
      </p>
    </div>
  );
}

async function readFile(file: File | undefined, onType: FieldProps['onType']): Promise<void> {
  onType((await file?.text()) ?? '', file?.name);
}

function kindOf(name: string, { type, format }: Property) {
  const autoComplete = /^old/i.test(name) ? 'current-password' : 'new-password';
  if (format === 'password') return { type: 'password', autoComplete } as const;
  const isNumber = type === 'integer' || type === 'number';
  return { type: 'text', autoComplete: 'off', spellcheck: false, inputMode: isNumber ? 'numeric' : 'text' } as const;
}

/** What was left empty is not given. The host says what is wrong with the rest. */
export function givenOf(properties: Readonly<Record<string, Property>>, typed: Typed): Given {
  const given = Object.entries(typed).filter(([name, text]) => text !== '' && Object.hasOwn(properties, name));
  return Object.fromEntries(given.map(([name, text]) => [name, parsed(properties[name]?.type, text)]));
}

function parsed(type: string | undefined, text: string): unknown {
  if (type === 'boolean') return text === 'true';
  if (type === 'array') return text.split(',').map((item) => item.trim());
  const isNumber = (type === 'integer' || type === 'number') && /^-?\d{1,15}$/.test(text.trim());
  return isNumber ? Number(text) : text;
}
