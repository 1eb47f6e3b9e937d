/** The secrets among the register's settings, for a host's processes. Threads below this layer need them too. */
export { openSetting, sealSetting, sealWithKey } from '../../host/config/sealed-setting.ts';
