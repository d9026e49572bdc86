# The glomer command in a container, for systems other than Linux: see docs/how-to/any-language.md.
FROM rust:1.100-slim-bookworm AS build
COPY . /glomer
RUN cargo install --locked --path /glomer/glomer-workbench --root /installed

# Nodes run in here, too: add what yours need, such as python3.
FROM debian:bookworm-slim
COPY --from=build /installed/bin/glomer /usr/local/bin/glomer
WORKDIR /work
ENTRYPOINT ["glomer"]
