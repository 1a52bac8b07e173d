/** Navigates between the views. Each view is a URL that can be shared. */

import type { AnchorHTMLAttributes, ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { PREFIX } from './base.ts'

const CHANGED = 'rollcall:navigated'

export const navigate = (to: string, { replace = false } = {}): void => {
  if (replace) history.replaceState(null, '', PREFIX + to)
  else {
    history.pushState(null, '', PREFIX + to)
    scrollTo(0, 0)
  }
  dispatchEvent(new Event(CHANGED))
}

/** Returns the URL of the view, without the prefix of a proxy and a trailing slash. */
export const useUrl = (): URL => {
  const [href, setHref] = useState(location.href)
  useEffect(() => {
    const onChange = (): void => setHref(location.href)
    addEventListener('popstate', onChange)
    addEventListener(CHANGED, onChange)
    return () => {
      removeEventListener('popstate', onChange)
      removeEventListener(CHANGED, onChange)
    }
  }, [])
  const url = new URL(href)
  url.pathname = url.pathname.slice(PREFIX.length).replace(/\/+$/, '')
  return url
}

/**
 * Moves the focus to the new view if its element disappeared with the old one. Otherwise keyboards and screen readers would start
 * at the top of the page. After a return from an agent or a service, the link to it gets it.
 */
export const useFocus = ({ href, pathname }: URL): void => {
  const last = useRef({ href, pathname })
  useEffect(() => {
    const { href: lastHref, pathname: left } = last.current
    last.current = { href, pathname }
    if (lastHref === href || document.activeElement !== document.body) return
    const main = document.querySelector('main')
    const link = /^\/(?:agents|services)\//.test(left)
      ? main?.querySelector<HTMLElement>(`a[href="${CSS.escape(PREFIX + left)}"]`)
      : null
    if (main !== null) main.tabIndex = -1
    const target = link ?? main
    target?.focus({ preventScroll: true })
  }, [href, pathname])
}

type LinkProps = AnchorHTMLAttributes & { readonly href: string; readonly children: ComponentChildren }

export const Link = ({ href, children, ...rest }: LinkProps) => (
  <a
    {...rest}
    href={PREFIX + href}
    onClick={(event) => {
      if (event.metaKey || event.ctrlKey || event.shiftKey || event.button !== 0) return
      event.preventDefault()
      navigate(href)
    }}
  >
    {children}
  </a>
)

export const servicePath = (id: string): string => `/services/${encodeURIComponent(id)}`

/** `registry`: the name of the link that holds the agent. */
export const agentPath = (id: string, registry?: string): string =>
  `/agents/${encodeURIComponent(id)}${registry === undefined ? '' : `?registry=${encodeURIComponent(registry)}`}`
