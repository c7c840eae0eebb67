/** Reports whether an address or a pasted text has a server's setup link. The node reads it, and says what is wrong with it. */
export const hasSetupLink = (text: string) => /(?:#|%23)setup(?:=|%3d)/iu.test(text)
