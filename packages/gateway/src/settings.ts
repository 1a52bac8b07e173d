/**
 * Settings of the gateway with units and defaults. A limit of 0 means "no limit" only if its comment says so.
 *
 * The defaults are high on purpose. All clients may share one address behind a NAT or a Docker bridge, and the existing
 * SDKs never retry a 429 (zynd-wire.md §4).
 */
import { LIMITS, parseHttpUrl, type View } from '@rollcall/protocol'
import type { LinkSettings } from './links/link.ts'

/** Access control for registrations: everyone, holders of a token, or entities of listed developers. */
export const REGISTRATION_POLICIES = ['open', 'token', 'developers'] as const
export type RegistrationPolicy = (typeof REGISTRATION_POLICIES)[number]

export interface GatewaySettings {
  /** Requested interval between heartbeats, seconds. Sent in `welcome`; not enforced by the gateway. */
  readonly intervalSeconds: number
  /**
   * Time without a heartbeat after which an entity is inactive, seconds. Sent in `welcome`; enforced behind the
   * registry port.
   */
  readonly inactiveThresholdSeconds: number
  /** Maximum clock skew of heartbeats and writes, seconds. Reported to clients; enforced behind the registry port. */
  readonly maxClockSkewSeconds: number
  /** Enables signature forms that can be replayed (L10): Zynd's requests and both of its heartbeat sockets. */
  readonly zyndSignatures: boolean

  /** Maximum size of a request body, bytes. */
  readonly bodyBytesMax: number
  /** Time limit for receiving one request, milliseconds. */
  readonly requestTimeoutMs: number
  /** Origins allowed to call from a browser; `*` allows all. */
  readonly corsOrigins: readonly string[]
  /** Trusts one reverse proxy: the last address of X-Forwarded-For is the caller's. */
  readonly trustProxy: boolean
  /** Maximum bytes buffered for all clients together. Beyond it, connections are closed. */
  readonly unreadBytesMax: number
  /** Maximum bytes buffered for the clients of one address. */
  readonly unreadBytesPerAddressMax: number
  /** Time without progress after which the connection of a client with buffered data is closed, milliseconds. */
  readonly unreadTimeoutMs: number
  /** Time limit of a stop for requests in progress and closing handshakes, milliseconds. */
  readonly stopTimeoutMs: number

  readonly searchDefaultLimit: number
  readonly searchMaxLimit: number
  /** Time limit of a search, milliseconds. Beyond it, the response is 504. */
  readonly searchTimeoutMs: number
  readonly links: readonly LinkSettings[]
  /** Time that a search waits for links, milliseconds. */
  readonly linkTimeoutMs: number
  /** Interval at which the filter of each link is fetched, milliseconds. */
  readonly linkRefreshMs: number

  /**
   * Reads, searches and socket upgrades per address and minute; 0 means no limit. A low value affects clients behind a
   * shared NAT.
   */
  readonly readsPerAddressPerMinute: number
  /** Registrations, updates and deregistrations per address and minute; 0 means no limit. */
  readonly writesPerAddressPerMinute: number
  /** Accepted writes per entity and minute; 0 means no limit. Each one is synced to disk and gossiped. */
  readonly writesPerKeyPerMinute: number
  readonly registrationsPerAddressPerDay: number
  /** First part of full names. */
  readonly registryHost: string
  /** Serves search to language models at `/mcp`. */
  readonly hasMcp: boolean
  readonly readPolicy: 'everyone' | 'token'
  /** Networks in CIDR notation that read `openViews` without a token. */
  readonly openNetworks: readonly string[]
  readonly openViews: readonly View[]
  readonly registrationPolicy: RegistrationPolicy
  /** Developer ids accepted by the policy `developers`. */
  readonly registrationDevelopers: readonly string[]
  /** Open sockets per address; 0 means no limit. */
  readonly socketsPerAddressMax: number
  /** Open event feeds, server-sent events and activity sockets together. One address can use a quarter of them. */
  readonly feedsMax: number
  /** Maximum bytes buffered per event feed. Beyond it, the feed is closed. */
  readonly feedBufferBytesMax: number

  /** `restricted` advertises the onboarding page and `open` does not. Both accept developer keys created elsewhere. */
  readonly onboardingMode: 'restricted' | 'open'
  /** URL of the onboarding page; empty selects the page of this node. */
  readonly onboardingUrl: string

  /**
   * Allows card fetches from loopback, private and other special addresses. Safe only if all registrants are trusted.
   */
  readonly cardsFromPrivateAddresses: boolean
  /** Maximum size of a card, bytes. Larger cards are rejected, not truncated. */
  readonly cardBytesMax: number
  /** Time limit for all attempts to fetch one card, milliseconds. */
  readonly cardTimeoutMs: number
  /** Age after which a card is fetched again, seconds. */
  readonly cardMaxAgeSeconds: number
  /** Maximum memory of the card cache, bytes. */
  readonly cardCacheBytesMax: number
  /** Maximum number of concurrent card fetches. */
  readonly cardFetchesMax: number
  /** Time a search with `enrich` waits for cards that are not cached, milliseconds. */
  readonly enrichTimeoutMs: number

  /** Maximum size of a received frame, bytes. */
  readonly frameBytesMax: number
  /** Sustained frame rate per socket, frames per second. */
  readonly framesPerSecond: number
  /** Frame burst per socket. A session with many entities sends all heartbeats at once when it reconnects. */
  readonly framesBurst: number
  /** Maximum number of heartbeats per socket that await their result. */
  readonly beatsInFlightMax: number
  /** Maximum bytes buffered for a client that does not read. */
  readonly sendBufferBytesMax: number
  /** Silence after which a socket is pinged, seconds. Two pings without a response close it. 0 disables pings. */
  readonly pingSeconds: number
  /** Silence after which a socket is closed (4408), seconds. Must exceed the inactive threshold (L11). */
  readonly idleLimitSeconds: number
  /** Consecutive malformed frames or invalid signatures after which a socket is closed (4400, 4401). */
  readonly strikesMax: number
}

export const GATEWAY_DEFAULTS: GatewaySettings = {
  intervalSeconds: 30,
  inactiveThresholdSeconds: 300,
  maxClockSkewSeconds: 60,
  zyndSignatures: true,
  bodyBytesMax: LIMITS.bodyBytesMax,
  requestTimeoutMs: 30_000,
  corsOrigins: ['*'],
  trustProxy: false,
  unreadBytesMax: 256 * 1024 * 1024,
  unreadBytesPerAddressMax: 64 * 1024 * 1024,
  unreadTimeoutMs: 30_000,
  stopTimeoutMs: 5_000,
  searchDefaultLimit: 20,
  searchMaxLimit: 100,
  searchTimeoutMs: 1_500,
  links: [],
  linkTimeoutMs: 1_000,
  linkRefreshMs: 3_000,
  readsPerAddressPerMinute: 60_000,
  writesPerAddressPerMinute: 30_000,
  writesPerKeyPerMinute: 60,
  registrationsPerAddressPerDay: 100_000,
  registryHost: 'rollcall',
  hasMcp: true,
  readPolicy: 'everyone',
  openNetworks: [],
  openViews: ['dns'],
  registrationPolicy: 'open',
  registrationDevelopers: [],
  socketsPerAddressMax: 20_000,
  feedsMax: 256,
  feedBufferBytesMax: 1024 * 1024,
  onboardingMode: 'restricted',
  onboardingUrl: '',
  cardsFromPrivateAddresses: false,
  cardBytesMax: 1024 * 1024,
  cardTimeoutMs: 5_000,
  cardMaxAgeSeconds: 3_600,
  cardCacheBytesMax: 32 * 1024 * 1024,
  cardFetchesMax: 16,
  enrichTimeoutMs: 500,
  frameBytesMax: LIMITS.frameBytesMax,
  framesPerSecond: 100,
  framesBurst: 2 * LIMITS.sessionEntitiesMax,
  beatsInFlightMax: 2 * LIMITS.sessionEntitiesMax,
  sendBufferBytesMax: 256 * 1024,
  pingSeconds: 30,
  idleLimitSeconds: 360,
  strikesMax: 10,
}

/** Maximum page size of `GET /v1/entities`. Zynd's dashboard requests 500. */
export const LIST_LIMIT_MAX = 500
/** Maximum offset of a page. Beyond it, clients must use `cursor` or `after`, which cost less. */
export const OFFSET_MAX = 10_000
/** Time limit for the hello of a native client. */
export const HELLO_SECONDS = 10
/** Interval of the comments in server-sent events. They keep proxies from closing an idle stream. */
export const FEED_COMMENT_MS = 15_000

/** Merges `overrides` into the defaults. Throws a RangeError that names the setting, its value and its bound. */
export const gatewaySettings = (overrides: Partial<GatewaySettings>): GatewaySettings => {
  const corsOrigins = (overrides.corsOrigins ?? GATEWAY_DEFAULTS.corsOrigins).map(originOf)
  const settings = { ...GATEWAY_DEFAULTS, ...overrides, corsOrigins }
  for (const [name, value] of Object.entries(settings)) {
    if (typeof value === 'number' && !(value >= 0 && Number.isFinite(value))) {
      throw new RangeError(`invalid ${name}: expected a number >= 0, got ${value}`)
    }
  }
  const { idleLimitSeconds, inactiveThresholdSeconds, searchDefaultLimit, searchMaxLimit } = settings
  if (idleLimitSeconds <= inactiveThresholdSeconds) {
    throw new RangeError(
      `invalid idleLimitSeconds: expected more than inactiveThresholdSeconds (${inactiveThresholdSeconds}), got ${idleLimitSeconds}`,
    )
  }
  if (searchDefaultLimit > searchMaxLimit) {
    throw new RangeError(
      `invalid searchDefaultLimit: expected at most searchMaxLimit (${searchMaxLimit}), got ${searchDefaultLimit}`,
    )
  }
  return settings
}

/** Returns an origin as browsers send it: in lowercase, without a default port and a trailing slash. */
const originOf = (text: string): string => {
  const url = parseHttpUrl(text)
  return url.ok ? url.value.origin : text
}
