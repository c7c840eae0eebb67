/** The calls that get a token. */
import { httpTransport } from './http'
import { send } from './request'
import type { Input } from './routes'

const postSession = (body: Input<'post', '/session'>['body']) => send(httpTransport(), 'post', '/session', { body })

/** Every field of that route's response is optional, because the request decides which ones it has. */
function required(field: string | undefined): string {
  if (field === undefined) throw new Error('the response to signing in lacks a field')
  return field
}

/** Exchanges the single-use code from the address for a token. */
export async function exchangeCode(code: string): Promise<string> {
  const answer = await postSession({ code })
  return required(answer.token)
}

/** Starts to sign in a browser that the node knows. Returns the question to sign. */
export async function askBrowser(browser: string): Promise<string> {
  const answer = await postSession({ browser })
  return required(answer.question)
}

/** Exchanges the signed question for a token. */
export async function proveBrowser(browser: string, question: string, signature: string): Promise<string> {
  const answer = await postSession({ browser, question, signature })
  return required(answer.token)
}

/** Exchanges a pairing code for a token, and registers this browser with its public key. */
export async function pairBrowser(pairing: string, key: string): Promise<{ browser: string; token: string }> {
  const answer = await postSession({ pairing, key })
  return { browser: required(answer.browser), token: required(answer.token) }
}

/** Registers this browser with its public key, so that it stays signed in. */
export const rememberBrowser = (token: string, key: string) => send(httpTransport(token), 'post', '/browsers', { body: { key } })
