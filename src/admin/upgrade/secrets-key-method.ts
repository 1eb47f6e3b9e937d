/** The request by which Set-ClusterVersion has its own host give an upgraded cluster its `secrets.key`. */
import * as v from 'valibot';
import { neededLevel } from '../../base/format-levels.ts';
import { defineMethod } from '../../base/wire/method.ts';
import { slowCall } from '../host-methods.ts';

/** Returns the hosts that the new key still has to wait for. */
export const introduceSecretsKeyMethod = defineMethod('introduce-secrets-key', {
  ...slowCall,
  callers: [],
  level: neededLevel.secretsKey,
  response: v.array(v.string()),
});
