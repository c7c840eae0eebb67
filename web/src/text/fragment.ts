/** Returns the fragment of a pasted sign-in address, or one for a token alone. */
export function fragmentOf(pasted: string): string {
  const [fragment = ''] = /[\w=&%~+-]+/u.exec(pasted.slice(pasted.indexOf('#') + 1).replace(/\s*[\r\n]\s*/gu, '')) ?? []
  return /^(token|code|pair)=/u.test(fragment) ? fragment : `token=${fragment}`
}
