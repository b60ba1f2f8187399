ARG BASE_IMAGE=node:26-bookworm-slim
FROM $BASE_IMAGE
WORKDIR /app
RUN npm install pg@8.23.1
COPY app.mjs .
USER nobody
EXPOSE 8080
CMD ["node", "app.mjs"]
