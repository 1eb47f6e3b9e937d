/** The choice of a light or dark theme. It is stored in the browser, so that it also applies before the login. */

type Theme = 'system' | 'light' | 'dark';

const STORAGE_KEY = 'holdfast-theme';

export function storedTheme(): Theme {
  const stored = localStorage.getItem(STORAGE_KEY);
  return stored === 'light' || stored === 'dark' ? stored : 'system';
}

export function applyTheme(): void {
  const theme = storedTheme();
  document.documentElement.style.colorScheme = theme === 'system' ? '' : theme;
}

export function setTheme(theme: Theme): void {
  localStorage.setItem(STORAGE_KEY, theme);
  applyTheme();
}
