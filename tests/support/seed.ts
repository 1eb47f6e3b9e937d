/** Tests tell the same stories at every run. HOLDFAST_SEED chooses others, as `npm run soak` does. */
export const SEED = Number(process.env['HOLDFAST_SEED'] ?? 1);
