# Traefik in front of a node with `trust_proxy = true`. Copy it to /etc/traefik/traefik.yml.
#
# Traefik forwards WebSockets and event streams, and replaces X-Forwarded-For.

entryPoints:
  https:
    address: :443
providers:
  file:
    # This file, which also contains the routes.
    filename: /etc/traefik/traefik.yml

http:
  routers:
    rollcall:
      rule: Host(`registry.example.org`)
      service: rollcall
      tls: {}
    # The clients of Zynd have their token in these URLs, so they stay out of the logs and traces that you may turn on.
    rollcall-zynd:
      rule: Host(`registry.example.org`) && (PathPrefix(`/t/`) || Path(`/onboard`))
      service: rollcall
      tls: {}
      observability:
        accessLogs: false
        tracing: false
  services:
    rollcall:
      loadBalancer:
        servers:
          - url: http://127.0.0.1:8081

tls:
  certificates:
    - certFile: /etc/letsencrypt/live/registry.example.org/fullchain.pem
      keyFile: /etc/letsencrypt/live/registry.example.org/privkey.pem
