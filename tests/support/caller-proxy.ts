/**
 * Importing this removes the caller's proxy variables from the environment. Holdfast, curl and the other programs under
 * test would otherwise send their requests for the tests' own servers to that proxy.
 */
const variables = Object.entries(process.env).filter(([name]) => /^(https?|all|no)_proxy$/i.test(name));
for (const [name] of variables) delete process.env[name];

/** For a test that downloads packages. */
export const callerProxy: NodeJS.ProcessEnv = Object.fromEntries(variables);
