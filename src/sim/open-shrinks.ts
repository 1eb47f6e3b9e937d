/**
 * The requests to shrink the in-sync set that a host's service works on. The register may take one after the host has
 * died, so until it is answered, the copy there may be the last one that is in sync.
 */
import type { CopyRequests } from '../cluster/copy-control.ts';
import { altered } from './planted-bugs/planted-bug.ts';

export class OpenShrinks {
  #open = new Set<object>();

  get isAnyOpen(): boolean {
    return this.#open.size > 0;
  }

  /** For a new process of the copy. A service that has died answers none of the earlier ones. */
  watching(service: CopyRequests): CopyRequests {
    const open = new Set<object>();
    this.#open = open;
    return altered(service, {
      requestShrink: (...asked) => {
        const response = service.requestShrink(...asked);
        const close = (): boolean => open.delete(response);
        open.add(response);
        response.then(close, close);
        return response;
      },
    });
  }
}
