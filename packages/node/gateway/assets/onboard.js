/**
 * Creates a developer key in the browser and sends it to the waiting program on a port of this machine. AES-256-GCM
 * encrypts the key under the SHA-256 of the state, which only that program and this page know. Format: nonce (12
 * bytes), ciphertext, tag (16).
 */
const query = new URLSearchParams(location.search)
const status = document.getElementById('status')

const showStatus = (text, isError = false) => {
  status.textContent = text
  status.className = isError ? 'error' : ''
}

/** Returns the error message for an invalid URL of this page. */
const urlError = () => {
  const port = query.get('callback_port') ?? ''
  if ((query.get('state') ?? '') === '') return 'The URL has no state. Open this page with: zynd auth login.'
  if (!/^\d{1,5}$/.test(port) || Number(port) < 1 || Number(port) > 65535) return 'The URL has no valid callback port.'
  return undefined
}

const base64 = (bytes) => btoa(String.fromCharCode(...bytes))
const fromBase64url = (text) =>
  Uint8Array.from(atob(text.replaceAll('-', '+').replaceAll('_', '/')), (char) => char.charCodeAt(0))
const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')
const sha256 = async (bytes) => new Uint8Array(await crypto.subtle.digest('SHA-256', bytes))

const createKey = async () => {
  const pair = await crypto.subtle.generateKey('Ed25519', true, ['sign', 'verify'])
  const { d, x } = await crypto.subtle.exportKey('jwk', pair.privateKey)
  const publicKey = fromBase64url(x)
  const id = hex((await sha256(publicKey)).subarray(0, 16))
  return { pair, seed: fromBase64url(d), publicKey, developerId: `zns:dev:${id}` }
}

/** Zynd's programs expect 64 bytes: the seed and the public key. */
const encryptKey = async (seed, publicKey, state) => {
  const secret = await sha256(new TextEncoder().encode(state))
  const key = await crypto.subtle.importKey('raw', secret, 'AES-GCM', false, ['encrypt'])
  const iv = crypto.getRandomValues(new Uint8Array(12))
  const text = new TextEncoder().encode(base64([...seed, ...publicKey]))
  const ciphertext = new Uint8Array(await crypto.subtle.encrypt({ name: 'AES-GCM', iv }, key, text))
  return base64(new Uint8Array([...iv, ...ciphertext]))
}

/**
 * Registers the developer if the program sent a name (signed as zynd-wire S6). The key is usable without it, so errors
 * are only logged.
 */
const register = async (pair, publicKey) => {
  const name = query.get('name') ?? ''
  if (name === '') return
  const public_key = `ed25519:${base64(publicKey)}`
  const fields = { github: '', name, profile_url: '', public_key }
  const signed = new TextEncoder().encode(JSON.stringify(fields))
  const signature = `ed25519:${base64(new Uint8Array(await crypto.subtle.sign('Ed25519', pair.privateKey, signed)))}`
  try {
    const response = await fetch(new URL('../v1/developers', import.meta.url), {
      method: 'POST',
      body: JSON.stringify({ ...fields, signature }),
    })
    if (!response.ok) console.warn(`developer registration failed: ${response.status}`)
  } catch (error) {
    console.warn(`developer registration failed: ${error.message}`)
  }
}

const run = async () => {
  const invalidUrl = urlError()
  if (invalidUrl !== undefined) return showStatus(invalidUrl, true)
  const { pair, seed, publicKey, developerId } = await createKey()
  await register(pair, publicKey)
  const state = query.get('state')
  const callback = new URL(`http://127.0.0.1:${Number(query.get('callback_port'))}/callback`)
  callback.searchParams.set('state', state)
  callback.searchParams.set('developer_id', developerId)
  callback.searchParams.set('private_key_enc', await encryptKey(seed, publicKey, state))
  showStatus(`Your key is ready. Your developer id is ${developerId}.`)
  location.replace(callback)
}

run().catch((error) => {
  showStatus(
    `Your browser could not create the key: ${error.message}. Browsers create keys only on HTTPS pages and on localhost.`,
    true,
  )
  const fallback = document.getElementById('by-registry')
  const address = new URL(location.href)
  address.searchParams.set('by', 'registry')
  fallback.querySelector('a').href = address.href
  fallback.hidden = false
})
