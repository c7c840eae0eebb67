/** Tells a mailbox at a chat's own server from a public relay, as demes.IsServerRelay does. */
const SERVER_RELAY = /^wss?:\/\/([^/?#\\]+)\/demes\/mail\/[^.%?#\\]*$/u

export const isServerRelay = (url: string) => SERVER_RELAY.test(url)

/** Returns what to show for a relay. A server's path is a secret. */
export const relayName = (url: string) => SERVER_RELAY.exec(url)?.[1] ?? url
