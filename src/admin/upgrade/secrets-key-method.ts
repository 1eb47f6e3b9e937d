/** The request by which a conversion has its own host give an upgraded cluster its `secrets.key`. */
import * as v from 'valibot';
import { defineMethod } from '../../base/wire/method.ts';
import { slowCall } from '../host-methods.ts';

/** Returns the hosts that the new key still has to wait for. */
export const introduceSecretsKeyMethod = defineMethod('introduce-secrets-key', {
  ...slowCall,
  callers: [],
  response: v.array(v.string()),
});
