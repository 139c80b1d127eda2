# Zensical's settings. scripts/docs adds the navigation, which it reads from docs/README.md.
site_name: colonnade
site_description: High availability for a web app on a few plain Debian servers
docs_dir: source
site_dir: site
extra_css: [docs/site/style.css]
extra:
  generator: false
plugins:
  - search:
      # The search finds only sections that have every word of the query, and has no setting to change that. So besides
      # punctuation, the separator swallows filler words ("how do I") and endings ("fails" and "failed" are "fail").
      separator: "[\\s\\-_,:;!?=\\[\\]()\\\\\"`/]+|\\.(?!\\d)|'s\\b\
        |\\b(?:[Hh]ow|[Ww]hat|[Ww]here|[Ww]hy|[Ww]hen|[Cc]an|[Dd]o|does|[Ii]|my|me|our|[Aa]n?|[Tt]he\
        |is|are|to|of|for|in|on|with|and|if)\\b\
        |(?<=[a-zA-Z]{4})(?:ing|ed|es|e)\\b|(?<=[a-zA-Z]{3})(?<![isu]|ttp)s\\b"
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
