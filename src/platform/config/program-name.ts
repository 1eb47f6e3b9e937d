/** The program's name in messages: its path in a clone, or its command name if installed from a package. */
const installedAs = process.env['HOLDFAST_NAME'];

export const PROGRAM_NAME = installedAs ?? 'bin/holdfast';
export const START_COMMAND = installedAs === undefined ? 'npm start' : `${installedAs} demo`;
