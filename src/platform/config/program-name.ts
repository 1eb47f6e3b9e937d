/**
 * How the person who reads our messages calls the program: from a clone by its
 * path, installed from a package by its name.
 */
const installedAs = process.env['HOLDFAST_NAME'];

export const PROGRAM_NAME = installedAs ?? 'bin/holdfast';
export const START_COMMAND = installedAs === undefined ? 'npm start' : `${installedAs} demo`;
