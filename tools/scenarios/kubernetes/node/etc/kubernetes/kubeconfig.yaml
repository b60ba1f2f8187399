# All components share one token, which nothing outside the container can use.
apiVersion: v1
kind: Config
current-context: local
users: [{ name: admin, user: { token: admin } }]
clusters: [{ name: local, cluster: { server: 'https://127.0.0.1:6443', insecure-skip-tls-verify: true } }]
contexts: [{ name: local, context: { cluster: local, user: admin } }]
