/** The page's language and theme. */
import { useState } from 'preact/hooks';
import { PageHead } from '../../parts/layout.tsx';
import { language, setLanguage } from '../../parts/texts/catalogue.ts';
import { t } from '../../parts/texts/settings.ts';
import { ChoiceField } from '../forms.tsx';
import { setTheme, storedTheme } from '../theme.ts';

export function AppearanceView() {
  const [theme, showTheme] = useState(storedTheme);
  return (
    <>
      <PageHead title={t.appearance} about={t.appearanceAbout} />
      <div class="panel">
        <form class="inset">
          <ChoiceField
            label={t.language}
            choices={[
              ['en', 'English'],
              ['de', 'Deutsch'],
            ]}
            value={language}
            onChange={setLanguage}
          />
          <ChoiceField
            label={t.theme}
            choices={[
              ['system', t.systemTheme],
              ['light', t.lightTheme],
              ['dark', t.darkTheme],
            ]}
            value={theme}
            onChange={(chosen) => {
              setTheme(chosen);
              showTheme(chosen);
            }}
          />
        </form>
      </div>
    </>
  );
}
