# Zensical's settings. scripts/docs adds the navigation, which it reads from docs/README.md.
site_name: colonnade
site_description: High availability for a web app on a few plain Debian servers
docs_dir: source
site_dir: site
extra_css: [docs/site/style.css]
extra:
  generator: false
theme:
  font: false # the default fonts come from the internet
  features:
    - content.code.copy
    - navigation.footer
    - search.highlight
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
# Only what a forge also renders, so that a page reads the same in both places.
markdown_extensions:
  - tables
  - sane_lists
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      # The anchors of a forge, which tests/docs/test_links.py checks.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
