/** Starts the dashboard. */

import { render } from 'preact'
import { useEffect } from 'preact/hooks'
import { Agent } from './agent.tsx'
import { Alerts } from './alerts.tsx'
import { ApprovalsPage } from './approvals.tsx'
import { PREFIX } from './base.ts'
import { Calls } from './calls.tsx'
import { ConnectionCallback } from './connection-callback.tsx'
import { ConnectionsPage } from './connections.tsx'
import { Feed } from './feed.tsx'
import { connect, loadEarlier, useLive } from './live.ts'
import { Account, LoginPage } from './login.tsx'
import { Nodes } from './nodes.tsx'
import { Now } from './now.tsx'
import { Link, useFocus, useUrl } from './router.tsx'
import { Find, isSearch, Search } from './search.tsx'
import { ServicePage } from './service.tsx'
import { Services } from './services.tsx'
import { currentSession, openSession } from './session.ts'
import { TeamsPage } from './teams.tsx'
import { ToolSearch } from './tool-search.tsx'
import { nodeName } from './words.ts'

const VIEWS = [
  ['/', 'Now'],
  ['/services', 'Services'],
  ['/tools', 'Tools'],
  ['/approvals', 'Approvals'],
  ['/calls', 'Calls'],
  ['/teams', 'Teams'],
  ['/nodes', 'Nodes'],
  ['/feed', 'Feed'],
  ['/alerts', 'Alerts'],
] as const

const viewOf = (url: URL) => {
  const { pathname: path } = url
  // A caller who may not read the registry can still connect its accounts.
  if (path === '/connections') return <ConnectionsPage />
  if (path === '/connections/callback') return <ConnectionCallback />
  if (path === '/login' || !currentSession().may_read) return <LoginPage />
  if (path.startsWith('/agents/')) return <Agent id={decodeURIComponent(path.slice('/agents/'.length))} />
  if (path.startsWith('/services/'))
    return <ServicePage key={path} id={decodeURIComponent(path.slice('/services/'.length))} />
  if (isSearch(url)) return <Search />
  if (path === '/services' || path === '/agents') return <Services />
  if (path === '/tools') return <ToolSearch />
  if (path === '/approvals') return <ApprovalsPage />
  if (path === '/calls') return <Calls />
  if (path === '/teams') return <TeamsPage />
  if (path === '/alerts') return <Alerts />
  if (path === '/nodes') return <Nodes />
  return path === '/feed' ? <Feed /> : <Now />
}

const App = ({ notice }: { notice: string | undefined }) => {
  const url = useUrl()
  const { pathname } = url
  useFocus(url)
  const { cluster, isConnected } = useLive()
  const self = cluster?.nodes.find((node) => node.self)
  const tab = pathname.replace(/^\/agents/, '/services')
  const current = VIEWS.findLast(([path]) => tab === path || (path !== '/' && tab.startsWith(`${path}/`)))
  useEffect(() => {
    document.title = current === undefined ? 'rollcall' : `${current[1]} · rollcall`
  }, [current, pathname])
  return (
    <>
      <header>
        <div class="bar">
          <Link class="logo" href="/" aria-label="rollcall">
            <Check /> rollcall
          </Link>
          {currentSession().may_read ? (
            <>
              <nav aria-label="Views">
                {VIEWS.map(([path, name]) => (
                  <Link key={path} href={path} aria-current={current?.[0] === path ? 'page' : undefined}>
                    {name}
                  </Link>
                ))}
              </nav>
              <Find />
            </>
          ) : null}
          <Account />
        </div>
        {notice === undefined ? null : (
          <p class="notice" role="alert">
            {notice}
          </p>
        )}
        {isConnected ? null : (
          <p class="offline" role="status">
            The connection to this node is lost. Numbers may be old; the page connects again by itself.
          </p>
        )}
      </header>
      {viewOf(url)}
      <footer>
        <a href={`${PREFIX}/docs`}>API</a>
        {self === undefined ? null : (
          <span class="version num">
            {nodeName(self)} · {self.version}
          </span>
        )}
      </footer>
    </>
  )
}

const Check = () => (
  <svg viewBox="0 0 18 18" aria-hidden="true">
    <path d="M2 9.5 6.5 14 16 4" />
  </svg>
)

const notice = await openSession()
render(<App notice={notice} />, document.body)
if (currentSession().may_read) {
  connect()
  void loadEarlier()
}
