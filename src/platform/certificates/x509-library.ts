/** The X.509 library, with the polyfill that must be loaded before it. */
import 'reflect-metadata';

export * as x509 from '@peculiar/x509';
