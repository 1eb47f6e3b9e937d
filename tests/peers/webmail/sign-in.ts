/** A second factor from its setup to a recovery code, two tabs, and a login through a real OpenID provider. */
import assert from 'node:assert/strict';
import { TOTP } from 'otpauth';
import type { Page } from 'playwright-core';
import { startIdentityProvider } from '../../../src/web/server/self-service/testing/identity-provider.ts';
import { checkView, logIn, logOutWith, USER, type Walk, webmailUrl } from '../../support/webmail/walk.ts';

const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
const logOut = (page: Page) => logOutWith(page.getByRole('button', { name: 'Log out', exact: true }));

/** Returns a recovery code. */
async function enrol(page: Page, view: string): Promise<string> {
  const secret = String(await page.locator('.secret code').textContent()).replaceAll(' ', '');
  await checkView(page, view);
  await page.getByLabel('Code', { exact: true }).fill(new TOTP({ secret }).generate());
  await press(page, 'Turn on');
  const code = await page.locator('.recovery-codes code').first().textContent();
  if (view === 'second-factor') await checkView(page, 'recovery-codes');
  await press(page, 'I have saved them');
  return String(code);
}

const secondFactor: Walk = async (page, demo) => {
  await logIn(page, demo, USER, '#second-factor');
  await press(page, 'Set up');
  await page.getByLabel('Your password').fill('demo');
  const recoveryCode = await enrol(page, 'second-factor');
  const tab = await page.context().newPage();
  await tab.goto(webmailUrl(demo, '#logins'));
  await tab.getByText('This browser').waitFor();
  await checkView(tab, 'sessions');
  await logOut(tab);
  await tab.getByLabel('Email address').waitFor();
  await tab.close();

  await page.getByText('Your session has ended').waitFor();
  await page.getByLabel('Password', { exact: true }).fill('demo');
  await press(page, 'Log in');
  await page.getByLabel('Code', { exact: true }).fill(recoveryCode);
  await press(page, 'Log in');
  await page.getByText('Recovery codes left: 9').waitFor();
  await page.getByRole('link', { name: 'Set up a device' }).click();
  await page.getByText('Your own does not work on a device').waitFor();
  await page.getByRole('link', { name: 'Second factor' }).click();
};

const singleSignOn: Walk = async (page, demo, t) => {
  const users = { first: { email: USER, email_verified: true } };
  const { issuer, clientId, clientSecret } = await startIdentityProvider(t, webmailUrl(demo), users);
  const client = { Issuer: issuer, ClientId: clientId, ClientSecret: clientSecret };
  await demo.cmdlet('Set-OpenIdProvider', { ...client, Domains: ['example.test'] });
  await demo.cmdlet('Set-OpenIdProvider', { DisplayName: 'Staff account' });
  await demo.cmdlet('Set-Mailbox', { Identity: USER, RequireSecondFactor: true });
  // Closing the browser has the same effect.
  await page.context().clearCookies();
  await page.reload();
  const signOn = async (subject: string) => {
    await press(page, 'Log in with Staff account');
    await page.getByLabel('Subject').fill(subject);
    await press(page, 'Continue');
  };
  await signOn('nobody');
  await page.getByText('the provider responded with access_denied').waitFor();
  await checkView(page, 'login-provider');
  await demo.cmdlet('Reset-SecondFactor', { Identity: USER });
  await signOn('first');
  await enrol(page, 'login-enrolment');
  await page.getByText('Recovery codes left: 10').waitFor();
  await checkView(page, 'second-factor-on');
  assert.equal(page.url(), webmailUrl(demo, '#second-factor'));
  await demo.cmdlet('Remove-OpenIdProvider');
  await page.getByText('Your session has ended').waitFor();
};

/** The provider still has a session from an hour ago, and would not ask for the subject again by itself. */
const recentLogin: Walk = async (page, demo, t) => {
  const user = { email: 'sso-only@example.test', email_verified: true, loginAgeSeconds: 3_600 };
  const { issuer, clientId, clientSecret } = await startIdentityProvider(t, webmailUrl(demo), { user });
  const client = { Issuer: issuer, ClientId: clientId, ClientSecret: clientSecret };
  await demo.cmdlet('New-Mailbox', { Identity: user.email });
  await demo.cmdlet('Set-OpenIdProvider', { ...client, Domains: ['example.test'], DisplayName: 'Staff' });
  await page.goto(webmailUrl(demo));
  const signOnAndSetUp = async () => {
    await press(page, 'Log in with Staff');
    await page.getByLabel('Subject').fill('user');
    await press(page, 'Continue');
    await page.getByRole('heading', { name: 'Inbox' }).waitFor();
    await page.goto(webmailUrl(demo, '#second-factor'));
    await press(page, 'Set up');
    const secret = String(await page.locator('.secret code').textContent()).replaceAll(' ', '');
    await page.getByLabel('Code', { exact: true }).fill(new TOTP({ secret }).generate());
    await press(page, 'Turn on');
  };
  await signOnAndSetUp();
  await page.getByText('it needs a recent login').waitFor();
  await checkView(page, 'recent-login');
  await logOut(page);
  user.loginAgeSeconds = 0;
  await signOnAndSetUp();
  await press(page, 'I have saved them');
  await demo.cmdlet('Remove-OpenIdProvider');
  await demo.cmdlet('Remove-Mailbox', { Identity: user.email });
  await page.getByText('Your session has ended').waitFor();
};

export const walk: Walk = async (...parts) => {
  await secondFactor(...parts);
  await singleSignOn(...parts);
  await recentLogin(...parts);
};
