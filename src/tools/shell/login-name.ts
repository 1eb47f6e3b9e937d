/** The name of the user who runs a command, for the audit log. */
import { userInfo } from 'node:os';

export function loginName(): string {
  try {
    return process.env['SUDO_USER'] || userInfo().username;
  } catch {
    // In a container a user may have no name.
    return `uid ${process.getuid?.()}`;
  }
}
