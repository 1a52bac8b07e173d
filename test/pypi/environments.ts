/** The virtual environments of the tests. The folder `locks` pins all packages of each, and `npm run pins` renews it. */
import { join } from 'node:path'

interface Environment {
  /** Requirements as pip takes them. A limit on a version needs a reason. */
  readonly packages: readonly string[]
  /** Version of Python, if a package has no wheel for `PYTHON`. `.ci/run` must install it. */
  readonly python?: string
}

export const PYTHON = '3.15'

export const ENVIRONMENTS: Readonly<Record<string, Environment>> = {
  'a2a-sdk': { packages: ['a2a-sdk[signing,http-server]', 'uvicorn'] },
  adk: { packages: ['google-adk[a2a]', 'a2a-sdk[http-server]'] },
  // mypy reads the types of httpx2.
  checks: { packages: ['httpx2', 'mypy', 'ruff'] },
  // Includes the build backend, so that a failure of the build itself is not mistaken for a missing registry.
  client: { packages: ['cryptography', 'flit-core', 'httpx2', 'websockets'] },
  'excel-mcp-server': { packages: ['excel-mcp-server'] },
  fastapi: { packages: ['fastapi', 'python-multipart', 'uvicorn'] },
  fastmcp: { packages: ['fastmcp'] },
  // It requires a release of pydantic-core that has no wheel for Python 3.15.
  'hf-discover': { packages: ['hf-discover'], python: '3.14' },
  // It requires a release of grpcio-tools that has no wheel for Python 3.15.
  langgraph: { packages: ['langgraph-cli[inmem]', 'langgraph-api[inmem]'], python: '3.14' },
  // The older generation of MCP's SDK, which works with sessions.
  'mcp-1': { packages: ['mcp<2'] },
  'mcp-server-git': { packages: ['mcp-server-git'] },
  'mcp-server-time': { packages: ['mcp-server-time'] },
  pydantic: { packages: ['pydantic'] },
  'pydantic-ai': { packages: ['pydantic-ai-slim[mcp]', 'fasta2a', 'uvicorn'] },
  strands: { packages: ['strands-agents[a2a]'] },
  uv: { packages: ['uv'] },
  // It depends on ckzg, which has no wheel for Python 3.15.
  zynd: { packages: ['zyndai-agent[heartbeat]'], python: '3.14' },
}

export const LOCKS = join(import.meta.dirname, 'locks')

export const lockOf = (name: string): string => join(LOCKS, `${name}.txt`)

export const pythonOf = (name: string): string => ENVIRONMENTS[name].python ?? PYTHON

/** Returns the first line of a lock, which says from what it was made. */
export const headOf = (name: string): string =>
  `# Written by \`npm run pins\` for Python ${pythonOf(name)}: ${ENVIRONMENTS[name].packages.join(' ')}\n`
