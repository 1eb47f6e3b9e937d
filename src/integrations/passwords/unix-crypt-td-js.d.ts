/** The package has no type declarations. */
declare module 'unix-crypt-td-js' {
  export default function desCrypt(password: readonly number[], salt: string): string;
}
