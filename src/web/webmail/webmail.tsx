/** The entry point of the users' page. */
import { render } from 'preact';
import { Settings, SignedIn } from '../self-service/self-service.tsx';

const root = document.getElementById('webmail');
if (root !== null) render(<SignedIn>{(mailbox) => <Settings mailbox={mailbox} />}</SignedIn>, root);
