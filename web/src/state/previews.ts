import type { Api } from '../api/client'
import { hasDisappeared } from './gone'
import type { Store } from './store'

/** Asks the node for the message before the last one of a chat, if that has disappeared. */
export async function renewPreviews(store: Store, api: () => Api, at: number): Promise<void> {
  const { rooms, connection, seq: asOf } = store.get()
  if (connection !== 'open' || !Object.values(rooms).some(({ last }) => last !== null && hasDisappeared(last, at))) return
  store.dispatch({ type: 'previews', previews: await api().previews(), asOf, at })
}
