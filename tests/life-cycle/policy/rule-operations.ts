/** Transport rules of the organisation and of domains, and attempts on their journals. */
import type { Dice, Operation, Step } from '../dice.ts';
import { external, type Model, type Recipient } from '../model.ts';
import { targetsNamed } from '../operations/targets.ts';
import { CUSTOMERS, FRIEND, HELP_DESK, OPERATOR } from '../world/names.ts';
import { FIELD } from './arrivals.ts';
import type { Conditions, Rule, Scope } from './policy.ts';

/** A rule with addresses in place of recipients. */
interface Draft extends Pick<Rule, 'name' | 'owner' | 'action'> {
  readonly caller: string;
  readonly conditions: Conditions<string>;
  /** Undefined for a copy: it goes to an external archive. */
  readonly journal: string | undefined;
}

const PARTY_CONDITIONS = ['From', 'SentTo', 'ExceptIfSentTo'] as const;

/** Rules matter most where they meet, so a step adds several. */
export const addRules: Operation = {
  weight: 8,
  changesOnlyPolicy: true,
  draw: (dice, model) => {
    const steps = [1, 2, 3].map(() => addRule(drawRule(dice, model)));
    return async (scene) => {
      for (const step of steps) await step(scene);
    };
  },
};

function drawRule(dice: Dice, model: Model): Draft {
  const owner = dice.chance(35) ? undefined : dice.oneOf(CUSTOMERS);
  const action = dice.oneOf<Rule['action']>(['reject', 'tag', 'disclaimer', 'field', 'field', 'copy', 'copy']);
  const own = model.mailboxes.filter(({ domain }) => domain === (owner ?? domain) || dice.chance(20));
  return {
    name: `R${dice.serial()}`,
    owner,
    action,
    caller: owner === undefined ? OPERATOR : dice.caller(`@${owner}`),
    conditions: { ...drawSender(dice, model), ...drawRecipient(dice, model) },
    journal: action === 'copy' && dice.chance(75) ? dice.anyOf(own)?.address : undefined,
  };
}

function drawScope(dice: Dice): Scope {
  return dice.oneOf<Scope>(['InOrganization', 'NotInOrganization', 'NotInOrganization']);
}

function drawSender(dice: Dice, { mailboxes }: Model): Conditions<string> {
  if (dice.chance(60)) return {};
  const user = dice.chance(25) ? dice.anyOf(mailboxes) : undefined;
  return user === undefined ? { FromScope: drawScope(dice) } : { From: dice.oneOf(user.mailAddresses) };
}

/** By preference one that mail is passed on to, or an exception for one that passes it on. */
function drawRecipient(dice: Dice, { live }: Model): Conditions<string> {
  const nameAmong = (likely: readonly Recipient[]): string =>
    dice.anyOf((dice.anyOf(dice.chance(70) ? likely : live) ?? dice.anyOf(live))?.mailAddresses ?? []) ?? FRIEND;
  return dice.oneOf<() => Conditions<string>>([
    () => ({}),
    () => ({}),
    () => ({ SentToScope: drawScope(dice) }),
    () => ({ SentToScope: 'NotInOrganization' }),
    () => ({ SentTo: nameAmong(live.flatMap(({ targets }) => targets)) }),
    () => ({ ExceptIfSentTo: nameAmong(live.filter(({ targets }) => targets.length > 0)) }),
    () => ({ RecipientDomainIs: dice.oneOf(CUSTOMERS) }),
  ])();
}

function addRule({ caller, conditions, journal: address, ...draft }: Draft): Step {
  return async (scene) => {
    const { model } = scene;
    const { name: Name, owner: Domain, action } = draft;
    const find = (name: string) =>
      model.mailboxes.find(({ directoryAlias }) => directoryAlias === name) ?? targetsNamed(model, caller, [name])?.[0];
    const names = PARTY_CONDITIONS.flatMap((key) => (conditions[key] ? [[key, conditions[key]] as const] : []));
    const parties = new Map(names.map(([key, name]) => [key, find(name)]));
    const journal = address === undefined ? external(`archive-${Name.toLowerCase()}@near.test`) : find(address);
    // An address without an owner is stored as text, and follows the address on purpose.
    if (journal === undefined || journal.kind === 'group' || [...parties.values()].includes(undefined)) return;
    const parameters = {
      Name,
      ...(Domain && { Domain }),
      ...conditions,
      ...Object.fromEntries(names.map(([key, name]) => [key, [name]])),
      ...(conditions.RecipientDomainIs && { RecipientDomainIs: [conditions.RecipientDomainIs] }),
      ...actionOf(draft, address ?? journal.address),
    };
    const succeeds = caller === OPERATOR || caller === Domain;
    if (!(await scene.run(caller, 'New-TransportRule', parameters, succeeds))) return;
    const [From, SentTo, ExceptIfSentTo] = PARTY_CONDITIONS.map((key) => parties.get(key));
    const rule = { ...draft, conditions: { ...conditions, From, SentTo, ExceptIfSentTo } };
    model.policy.rules.push({ ...rule, journal: action === 'copy' ? journal : undefined, isEnabled: true });
  };
}

function actionOf({ name, action }: Pick<Rule, 'name' | 'action'>, journal: string): object {
  return {
    reject: { SubjectContainsWords: ['secret'], RejectMessageReasonText: 'Not here' },
    tag: { PrependSubject: `[${name}]` },
    disclaimer: { ApplyHtmlDisclaimerText: `Disclaimer ${name} applies.` },
    field: { SetHeaderName: FIELD, SetHeaderValue: name },
    copy: { SubjectContainsWords: ['probe'], BlindCopyTo: [journal] },
  }[action];
}

export const changeRule: Operation = {
  weight: 3,
  changesOnlyPolicy: true,
  draw: (dice, { policy }) => {
    const drawn = dice.anyOf(policy.rules);
    if (drawn === undefined) return undefined;
    const { name, owner } = drawn;
    const verb = drawn.isEnabled ? dice.oneOf(['Disable', 'Disable', 'Remove']) : 'Enable';
    const caller = dice.caller(`@${owner ?? dice.oneOf(CUSTOMERS)}`);
    return async (scene) => {
      const { rules } = scene.model.policy;
      const rule = rules.find((each) => each.name === name);
      const succeeds = rule !== undefined && (caller === OPERATOR || caller === owner);
      await scene.run(caller, `${verb}-TransportRule`, { Identity: owner ? `${owner}\\${name}` : name }, succeeds);
      if (!succeeds) return;
      rule.isEnabled = verb === 'Enable';
      if (verb === 'Remove') rules.splice(rules.indexOf(rule), 1);
    };
  },
};

/** The help desk tries to rename a journal to another customer, and to remove it. Other operations try the rest. */
export const takeJournal: Operation = {
  weight: 4,
  draw: (dice, model) => {
    const drawn = dice.anyOf(
      model.mailboxes.filter((each) => model.policy.rules.some(({ journal }) => journal === each)),
    );
    if (drawn === undefined) return undefined;
    const Identity = dice.nameOf(drawn);
    return async (scene) => {
      const { policy } = scene.model;
      const journal = scene.model.find(OPERATOR, Identity, 'mailbox');
      if (journal === undefined) return;
      for (const PrimarySmtpAddress of CUSTOMERS.map((domain) => `taken@${domain}`))
        if (policy.isExposedByRename(journal, PrimarySmtpAddress))
          await scene.run(HELP_DESK, 'Set-Mailbox', { Identity, PrimarySmtpAddress }, false);
      if (policy.protects(journal, OPERATOR)) await scene.run(HELP_DESK, 'Remove-Mailbox', { Identity }, false);
    };
  },
};
