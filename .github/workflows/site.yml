# Publishes the manual on GitHub Pages. The repository's settings must name GitHub Actions as the source of its pages.
name: site
on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read
  pages: write
  id-token: write

concurrency:
  group: site

jobs:
  publish:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          # A job that publishes must not trust a cache that other jobs wrote.
          package-manager-cache: false
      - uses: actions/configure-pages@v6
        id: pages
      - run: npm ci
      - run: npx nx run tools:site-build --base "$BASE/"
        env:
          BASE: ${{ steps.pages.outputs.base_path }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: store/site/html
      - uses: actions/deploy-pages@v5
        id: deploy
