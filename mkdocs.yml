# The manual as a web site: scripts/docs.sh builds it, `mkdocs serve` shows it. The navigation comes from docs/README.md.
site_name: Superstep
site_description: Graph processing, parameter server and all-reduce on MPI
site_dir: build/docs/manual
use_directory_urls: false # links also work without a web server
exclude_docs: Doxyfile
hooks: [scripts/lib/mkdocs_hooks.py]
plugins: [search]

theme:
  name: material
  font: false # no requests to other hosts
  features: [content.code.copy, navigation.footer, search.highlight]

markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # GitHub's anchors

# With --strict a warning fails the build.
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
