/** A phone that changes from Wi-Fi to mobile data may fire no event. Whoever notices can have the node check its connections. */
export const NETWORK_SUSPECTED = 'demes-network-suspected'

export const suspectNetwork = () => dispatchEvent(new Event(NETWORK_SUSPECTED))
