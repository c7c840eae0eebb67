/** Notices when the browser closes a disk's files by itself. WebKit does that to all of them when it loses its storage process. */
import type { Disk, Handle } from './disk'

export interface WatchedDisk extends Disk {
  /** Touches each open file. */
  check: () => void
}

const isClosed = (error: unknown) => (error as { name?: string } | null)?.name === 'InvalidStateError'

/** Returns a disk that calls onClosed when an operation finds its files closed. The operation still fails. */
export function watchDisk(disk: Disk, onClosed: (error: unknown) => void): WatchedDisk {
  const open = new Set<Handle>()
  const rethrow = (error: unknown): never => {
    if (isClosed(error)) onClosed(error)
    throw error
  }
  const watched = <Args extends unknown[], Result>(operation: (...args: Args) => Result) => (...args: Args): Result => {
    try {
      return operation(...args)
    } catch (error) {
      return rethrow(error)
    }
  }
  const watchHandle = (handle: Handle): Handle => {
    open.add(handle)
    return {
      read: watched(handle.read.bind(handle)),
      write: watched(handle.write.bind(handle)),
      getSize: watched(handle.getSize.bind(handle)),
      truncate: watched(handle.truncate.bind(handle)),
      flush: watched(handle.flush.bind(handle)),
      close() {
        open.delete(handle)
        handle.close()
      },
    }
  }
  return {
    open: (name) => disk.open(name).then(watchHandle, rethrow),
    size: (name) => disk.size(name).catch(rethrow),
    remove: (name) => disk.remove(name).catch(rethrow),
    list: () => disk.list().catch(rethrow),
    free: () => disk.free(),
    check() {
      try {
        for (const handle of open) handle.getSize()
      } catch (error) {
        onClosed(error)
      }
    },
  }
}
