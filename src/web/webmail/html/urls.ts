/** Decides which URLs a message may use. Relative ones are refused, because they would point to this server. */

function absolute(value: string, allowed: RegExp): string | undefined {
  const href = URL.parse(value.replace(/^\/\//, 'https://'))?.href;
  return href !== undefined && allowed.test(href) ? href : undefined;
}

export function linkUrl(value: string): string | undefined {
  return value.startsWith('#') ? value : absolute(value, /^(https?|ftp|mailto|tel|sms):/);
}

export function pictureUrl(value: string): string | undefined {
  return absolute(value, /^(https?:|cid:|data:image\/)/);
}

/** Invalid escapes stay as they are. */
export function percentDecoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** RFC 2392. Undefined for other URLs. */
export function contentIdOf(url: string): string | undefined {
  return /^cid:/i.test(url) ? percentDecoded(url.slice('cid:'.length)) : undefined;
}
