// A worker that runs a Go program on the browser app's file system, and posts its lines and its exit code. With `faults`, the disk is
// a faultyDisk, and the worker posts the files that are left at the end.
import { openDisk } from '../../src/webapp/node/disk.ts'
import { FileSystem } from '../../src/webapp/node/fileSystem.ts'
import { runGo } from '../../src/webapp/node/runGo.ts'
import { faultyDisk } from './faultyDisk.mjs'

const post = (message) => self.postMessage(message, {})

async function run({ module, sqlite, args, env, faults, stored }) {
  const disk = faults ? faultyDisk(stored, faults, (left) => post({ left })) : await openDisk('tests')
  const files = await FileSystem.mount(disk)
  if (!faults && !(await files.list('/')).includes('tmp')) await files.makeFolder('/tmp')
  const exitCode = await runGo({ module, sqlite, args, env, print: (line) => post({ line }) }, files)
  await files.unmount()
  post({ exitCode, left: disk.snapshot?.() })
}

self.addEventListener('message', ({ data }) => navigator.locks.request('files', () => run(data)).catch(reportError))
