# A cluster for the tests of other projects: see docs/local-clusters.md. Run "npm ci && npm pack" first.
FROM node:26-slim
WORKDIR /trib
COPY trib-*.tgz scripts/service.mjs ./
RUN npm install --no-audit --no-fund ./trib-*.tgz
ENV PATH=/trib/node_modules/.bin:$PATH
EXPOSE 7000-7005
HEALTHCHECK --interval=2s --start-period=60s CMD node service.mjs --health
ENTRYPOINT ["node", "service.mjs"]
