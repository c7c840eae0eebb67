// A worker that writes files, given as base64, into the profile of the browser app.
import { openDisk } from '../../src/webapp/node/disk.ts'
import { FileSystem, FLAGS } from '../../src/webapp/node/fileSystem.ts'

async function write(contents) {
  const files = await FileSystem.mount(await openDisk('demes'))
  await files.makeFolder('/profile')
  for (const [name, content] of contents) files.write(await files.open(`/profile/${name}`, FLAGS.O_CREAT | FLAGS.O_WRONLY), Uint8Array.fromBase64(content), 0)
  await files.unmount()
  self.postMessage(null, {})
}

self.addEventListener('message', ({ data }) => void write(data))
