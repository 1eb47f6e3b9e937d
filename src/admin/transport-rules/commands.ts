/** The commands for transport rules. */
export { disableTransportRule } from './disable-transport-rule.ts';
export { enableTransportRule } from './enable-transport-rule.ts';
export { getTransportRule } from './get-transport-rule.ts';
export { newTransportRule } from './new-transport-rule.ts';
export { removeTransportRule } from './remove-transport-rule.ts';
export { setTransportRule } from './set-transport-rule.ts';
export { testTransportRule } from './test-transport-rule.ts';
