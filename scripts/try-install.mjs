/**
 * Tries an installed package on this system, as the workflow does on Windows and macOS. It runs the demo and then a local server
 * behind a script, calls a tool of each, ends `dev`, and checks that no process is left.
 *
 *   node scripts/try-install.mjs FOLDER     after `npm install --allow-git=root git+URL` in FOLDER
 *
 * Plain JavaScript without dependencies, because it needs no installed checkout.
 */
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { setTimeout } from 'node:timers/promises'

process.chdir(process.argv[2])
const { bin } = JSON.parse(readFileSync('node_modules/rollcall/package.json', 'utf8'))
const program = resolve('node_modules/rollcall', bin.rollcall)
const WAIT_MS = 120_000

/** It outlives its input, as many servers do. */
const SERVER = `
require('node:fs').appendFileSync(__dirname + '/pids', process.pid + ' ')
setInterval(() => {}, 1000)
const results = {
  initialize: { protocolVersion: '2025-06-18', capabilities: { tools: {} }, serverInfo: { name: 'local', version: '1' } },
  'tools/list': { tools: [{ name: 'echo', inputSchema: { type: 'object' } }] },
  'tools/call': { content: [{ type: 'text', text: process.argv[2] }] },
  ping: {},
}
require('node:readline').createInterface({ input: process.stdin }).on('line', (line) => {
  const { id, method } = JSON.parse(line)
  const answer = results[method] ? { result: results[method] } : { error: { code: -32601, message: 'unknown' } }
  if (id !== undefined) console.log(JSON.stringify({ jsonrpc: '2.0', id, ...answer }))
})`

const isRunning = (pid) => {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}

/** Repeats `check` until it stops throwing. */
async function until(check) {
  for (const deadline = Date.now() + WAIT_MS; ; await setTimeout(1_000)) {
    try {
      return check()
    } catch (error) {
      if (Date.now() > deadline) throw error
    }
  }
}

async function tryDev(options, call, expected, serverPids = () => []) {
  const ports = ['--http-port', '18081', '--mesh-port', '19001']
  const dev = spawn(process.execPath, [program, 'dev', '--fresh', ...ports, ...options], { stdio: 'pipe' })
  let printed = ''
  for (const output of [dev.stdout, dev.stderr]) output.on('data', (piece) => (printed += piece))
  try {
    await until(() => {
      assert.match(printed, /Ctrl-C/)
      const env = { ...process.env, ROLLCALL_TOKEN_FILE: '.data/cluster/editor.token' }
      const args = [program, 'call', ...call, '--registry', 'http://127.0.0.1:18081']
      const { stdout, stderr } = spawnSync(process.execPath, args, { env, encoding: 'utf8' })
      assert.match(stdout, expected, stdout + stderr)
    })
  } finally {
    dev.kill()
    console.log(printed)
  }
  const pids = [dev.pid, ...(printed.match(/(?<=\(pid )\d+/g) ?? []), ...serverPids()].map(Number)
  await until(() => assert.deepEqual(pids.filter(isRunning), [], 'processes are left'))
  console.log(`called ${call[1]}, and all ${pids.length} processes have ended`)
}

await tryDev([], ['inventory', 'check_stock', '-d', '{"sku":"kettle"}'], /kettle/)

mkdirSync('my tools', { recursive: true })
writeFileSync('my tools/server.cjs', SERVER)
writeFileSync('my tools/pids', '')
writeFileSync('my tools/serve.cmd', '@node "%~dp0server.cjs" %*\r\n')
writeFileSync('my tools/serve.sh', '#!/bin/sh\nnode "$(dirname "$0")/server.cjs" "$@"\n', { mode: 0o755 })
const command = resolve('my tools', process.platform === 'win32' ? 'serve.cmd' : 'serve.sh')
writeFileSync('mcp.json', JSON.stringify({ mcpServers: { local: { command, args: ['two words'] } } }))
const pidsOfServers = () => readFileSync('my tools/pids', 'utf8').match(/\d+/g)
await tryDev(['--nodes', '1', '--import', 'mcp.json', '--start'], ['local', 'echo'], /two words/, pidsOfServers)
