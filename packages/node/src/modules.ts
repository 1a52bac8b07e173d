import { alerts } from '@rollcall/alerts'
import { calls } from '@rollcall/calls'
import { cards } from '@rollcall/cards'
import { discovery } from '@rollcall/discovery'
import { links } from '@rollcall/links'
import { login } from '@rollcall/login'
import { relay } from '@rollcall/relay'

/** In the order of their start. */
export const MODULES = [alerts, login, links, cards, relay, calls, discovery] as const
