"""Some applications set a cookie, and redirect until they get it back."""

from http.client import HTTPResponse
from http.cookiejar import Cookie, CookieJar, DefaultCookiePolicy
from urllib.request import BaseHandler, Request


class _OneOrigin(DefaultCookiePolicy):
    """Ignores Domain and Secure. An application sets them for its public address, but is checked on its own port."""

    def set_ok(self, cookie: Cookie, request: Request) -> bool:
        return True

    def return_ok(self, cookie: Cookie, request: Request) -> bool:
        return True

    def domain_return_ok(self, domain: str, request: Request) -> bool:
        return True


class RedirectCookies(BaseHandler):
    """Sends each origin the cookies that it has set since the latest request that was no redirect. For one thread."""

    def __init__(self) -> None:
        self._jars: dict[tuple[str, str], CookieJar] = {}

    def http_request(self, request: Request) -> Request:
        # urllib marks the requests that follow a redirect as unverifiable.
        if not request.unverifiable:
            self._jars.clear()
        self._jar(request).add_cookie_header(request)
        return request

    def http_response(self, request: Request, response: HTTPResponse) -> HTTPResponse:
        self._jar(request).extract_cookies(response, request)
        return response

    https_request = http_request
    https_response = http_response

    def _jar(self, request: Request) -> CookieJar:
        return self._jars.setdefault((request.type, request.host.lower()), CookieJar(_OneOrigin()))
