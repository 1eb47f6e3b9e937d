/** A user's deleted mail, events and contacts, which an administrator finds and recovers. */
import { PageHead } from '../../parts/layout.tsx';
import { textOf } from '../labels.ts';
import { ListPanel, Rows } from '../parts/list.tsx';
import { type LogSpec, useLogSearch } from '../parts/log-search.tsx';
import { type PageProps, TaskButton } from '../parts/page.tsx';
import { Badge } from '../parts/status.tsx';
import { addressOf } from '../route.ts';
import { recoverAll, recoverItem } from '../tasks/recovery.ts';

/** As many as one recovery takes, so that its dialog knows of every hidden item. */
const LISTED_ITEMS = 10_000;

const search: LogSpec = {
  command: 'Get-RecoverableItems',
  fields: [{ name: 'Folder' }, { name: 'From', label: 'Sender address or domain' }, { name: 'Subject' }],
  period: ['DeletedAfter', 'DeletedBefore'],
  periodLabels: ['Deleted from', 'Deleted until'],
};

export function DeletedItemsPage(props: PageProps) {
  const { detail: mailbox } = props;
  const { form, query } = useLogSearch(search, props, { Identity: mailbox, ResultSize: LISTED_ITEMS });
  const items = query.isLoading || query.fault !== '' ? [] : (query.answer?.rows ?? []);
  return (
    <>
      <PageHead title="Recover deleted mail" parent={[addressOf('mailboxes', mailbox), mailbox]}>
        {items.length > 0 && <TaskButton task={recoverAll(query.parameters, items)} kind="primary" />}
      </PageHead>
      {form}
      <ListPanel query={query}>
        <Rows
          query={query}
          empty="No deleted item matches this filter. Mail that is still in Trash is not listed."
          columns={[
            {
              name: 'Subject',
              cell: (item) => (
                <>
                  {textOf(item['Subject']) || '(no subject)'}{' '}
                  {item['Hidden'] === true && <Badge level="weak" text="Hidden" />}
                </>
              ),
            },
            { name: 'From', label: 'Sender' },
            'Folder',
            'Deleted',
          ]}
          tasks={(item) => [recoverItem(mailbox, item)]}
        />
      </ListPanel>
    </>
  );
}
