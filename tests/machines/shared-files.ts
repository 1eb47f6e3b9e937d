/** Where the machine with the files is asked: for the files, and to keep another machine from them. */
export const FILES_PORT = 2_022;
export const FENCE_PORT = 2_023;
