/** A host's part in placement: it answers its front ends, and as a node it may make the copies that are owed. */
import { hostMethods } from '../../admin/host-methods.ts';
import { DirectoryPlaces } from '../../admin/placement/directory-places.ts';
import { handler, type MethodHandler } from '../../base/wire/method.ts';
import { CopyMaker, type CopyMakerOptions } from './copy-maker.ts';

export class HostPlacement {
  readonly copies: CopyMaker;
  readonly answer: MethodHandler<unknown>;

  constructor(options: CopyMakerOptions) {
    this.copies = new CopyMaker(options);
    const places = new DirectoryPlaces(options);
    this.answer = handler(hostMethods.placeMailbox, ({ address }) => places.place(address));
  }
}
