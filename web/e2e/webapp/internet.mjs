// An internet of network namespaces, with no line to the real one. A process holds each namespace until its input closes, so none
// outlives the test.
import { execFile, execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'

/** Uses another port for each destination, and drops what comes unasked. */
const STRICT_ROUTER = `table ip home {
  chain out { type nat hook postrouting priority srcnat; oifname "wan" masquerade random,fully-random; }
  chain forward { type filter hook forward priority filter; iifname "wan" ct state new drop; }
  chain input { type filter hook input priority filter; iifname "wan" ct state new drop; }
}`
const FORWARD = 'echo 1 >/proc/sys/net/ipv4/ip_forward'

/** Says why there can be no such internet with these programs in it, or returns undefined. */
export function missingForInternet(...programs) {
  const absent = ['ip', 'nft', 'nsenter', 'setpriv', ...programs].find((name) => spawnSync('sh', ['-c', `command -v ${name}`]).status !== 0)
  if (absent) return `there is no ${absent}`
  return spawnSync('unshare', ['--net', '--mount', 'true']).status === 0 ? undefined : 'network namespaces need root'
}

/** Makes a namespace without a line, whose /etc/hosts is the file `hosts`. Its processes are added to `children`. */
async function newComputer(hosts, children) {
  const setup = 'mount --bind "$0" /etc/hosts; ip link set lo up; echo; exec cat'
  const holder = spawn('unshare', ['--net', '--mount', 'sh', '-ec', setup, hosts], { stdio: ['pipe', 'pipe', 'inherit'] })
  children.push(holder)
  await once(holder.stdout, 'readable')
  if (holder.stdout.read() === null) throw new Error('cannot make a namespace')
  const enter = ['--target', String(holder.pid), '--net', '--mount', 'setpriv', '--pdeathsig', 'KILL']
  return {
    pid: holder.pid,
    /** The words that run the command after them on this computer. */
    prefix: ['nsenter', ...enter],
    shell: (script) => execFileSync('nsenter', [...enter, 'sh', '-ec', script]),
    /** Resolves with a command's output. */
    run: async (...command) => (await promisify(execFile)('nsenter', [...enter, ...command])).stdout,
    start(command, env) {
      const child = spawn('nsenter', [...enter, ...command], { env: { ...process.env, ...env }, stdio: process.env.DEMES_LOGS ? 'inherit' : 'ignore' })
      children.push(child)
      return child
    },
  }
}

/** Connects a computer, as NETWORK.2, to its gateway. */
function connect(computer, gateway, network) {
  const port = `to${computer.pid}`
  gateway.shell(`${FORWARD}; ip link add ${port} up type veth peer name wan netns ${computer.pid}; ip addr add ${network}.1/24 dev ${port}`)
  computer.shell(`ip link set wan up; ip addr add ${network}.2/24 dev wan; ip route add default via ${network}.1`)
  return { ...computer, address: `${network}.2` }
}

export async function newInternet(folder) {
  const children = []
  const hosts = join(folder, 'hosts')
  writeFileSync(hosts, '127.0.0.1 localhost\n')
  const middle = await newComputer(hosts, children)
  let sites = 0
  /** Makes a computer with a public address, and optionally a name. */
  async function host(name) {
    const computer = connect(await newComputer(hosts, children), middle, `5.0.${++sites}`)
    if (name) writeFileSync(hosts, `${computer.address} ${name}\n`, { flag: 'a' })
    return computer
  }
  /** Makes a computer behind a strict router of its own. */
  async function home() {
    const router = await host()
    await router.run('nft', STRICT_ROUTER)
    return connect(await newComputer(hosts, children), router, '192.168.1')
  }
  return { host, home, close: () => children.forEach((child) => child.kill('SIGKILL')) }
}
