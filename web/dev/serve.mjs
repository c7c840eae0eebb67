// The page with live reload. `npm run dev -- [--scene NAME]` puts it in front of the first node of main.go, which
// takes commands from this terminal. `DEMES=http://127.0.0.1:3000 npm run dev` uses a node that you have started with
// `--ui-origin http://localhost:5173`.
import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { createServer } from 'vite'

const PORT = 5173
const FIRST_NODE = 4300

const target = process.env.DEMES ?? `http://127.0.0.1:${FIRST_NODE}`
const proxy = Object.fromEntries(['/api/', '/apps/', '/run/'].map((path) => [path, { target, ws: true }]))
const server = await createServer({ clearScreen: false, server: { port: PORT, strictPort: true, proxy } })
await server.listen()

if (process.env.DEMES === undefined) {
  const args = ['run', '.', '--port', String(FIRST_NODE), '--origin', `http://localhost:${PORT}`, ...process.argv.slice(2)]
  const nodes = spawn('go', args, { cwd: fileURLToPath(new URL('.', import.meta.url)), stdio: ['pipe', 'inherit', 'inherit'] })
  process.stdin.pipe(nodes.stdin, { end: false }) // the nodes end with this process, not with its input
  nodes.once('exit', (code) => process.exit(code ?? 1))
} else {
  server.printUrls()
}
