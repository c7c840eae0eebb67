/** Matches what is spelled like a mailbox at a server, as demes.IsServerRelay does. That is no reason to trust it. */
const SERVER_RELAY = /^wss?:\/\/([^/?#\\]+)\/demes\/mail\/[^.%?#\\]*$/u

export const isServerRelay = (url: string) => SERVER_RELAY.test(url)

/** Reports whether its path also has a chat's tag: 16 bytes in base64url. */
export const hasServerTag = (url: string) => isServerRelay(url) && /^[\w-]{21}[AQgw]$/u.test(url.split('/')[5] ?? '')

/** Returns what to show for a relay. A server's path is a secret. */
export const relayName = (url: string) => SERVER_RELAY.exec(url)?.[1] ?? url
