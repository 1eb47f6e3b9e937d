/** The fields of a transport rule, as its dialog asks for them and as its list describes them. */
import type { FieldSpec } from '../task.ts';

const scope = {
  unset: 'Anywhere',
  choices: {
    Any: 'Inside or outside',
    InOrganization: 'Inside the organisation',
    NotInOrganization: 'Outside the organisation',
  },
};

const conditions: readonly FieldSpec[] = [
  { name: 'FromScope', label: 'Sender is located', ...scope },
  { name: 'From', label: 'Sender is', suggests: 'users' },
  { name: 'FromMemberOf', label: 'Sender is in group', suggests: 'groups' },
  { name: 'SenderDomainIs', label: 'Sender domain is' },
  { name: 'SentToScope', label: 'Recipient is located', ...scope },
  { name: 'SentTo', label: 'Recipient is', suggests: 'users' },
  { name: 'SentToMemberOf', label: 'Recipient is in group', suggests: 'groups' },
  { name: 'RecipientDomainIs', label: 'Recipient domain is' },
  { name: 'SubjectContainsWords', label: 'Subject has words' },
  { name: 'SubjectMatchesPatterns', label: 'Subject matches patterns', help: 'Regular expressions.' },
  { name: 'HeaderContainsMessageHeader', label: 'Header to search', help: 'For example, X-Mailer.' },
  { name: 'HeaderContainsWords', label: 'Header has words' },
  { name: 'HeaderMatchesMessageHeader', label: 'Header to match' },
  { name: 'HeaderMatchesPatterns', label: 'Header matches patterns' },
  { name: 'AttachmentExtensionMatchesWords', label: 'Attachment extension is', help: 'For example: exe, js.' },
  { name: 'AttachmentContentTypeIs', label: 'Attachment type is', help: 'For example: application/pdf, video/*.' },
  { name: 'MessageSizeOver', label: 'Size is at least', help: 'For example, 10MB.' },
];

export const disclaimerFields: readonly FieldSpec[] = [
  {
    name: 'ApplyHtmlDisclaimerText',
    label: 'Disclaimer',
    kind: 'lines',
    help: 'Plain text or HTML. Signed and encrypted mail does not get it.',
  },
  {
    name: 'ApplyHtmlDisclaimerLocation',
    label: 'Disclaimer position',
    unset: 'Default (below)',
    choices: { Append: 'Below the text', Prepend: 'Above the text' },
  },
];

export const conditionFields: readonly FieldSpec[] = [
  ...conditions.map((field) => ({ ...field, section: 'Conditions', cleared: 'none' })),
  ...conditions.map(({ name, label = '', ...rest }) => ({
    ...rest,
    name: `ExceptIf${name}`,
    label: `Unless ${label.toLowerCase()}`,
    section: 'Exceptions',
    cleared: 'none',
  })),
];

const actions: readonly FieldSpec[] = [
  { name: 'RejectMessageReasonText', label: 'Reject with the explanation' },
  { name: 'Quarantine', label: 'Hold in the quarantine' },
  { name: 'BlindCopyTo', label: 'Copy to journal address', suggests: 'users' },
  { name: 'PrependSubject', label: 'Tag the subject', help: 'For example, [External].' },
  { name: 'SetHeaderName', label: 'Set header' },
  { name: 'SetHeaderValue', label: 'Header value' },
  ...disclaimerFields,
  { name: 'StopRuleProcessing', label: 'Skip later rules' },
];

export const actionFields: readonly FieldSpec[] = actions.map((field) => ({
  ...field,
  section: 'Actions',
  cleared: 'none',
}));
