import assert from "node:assert/strict";
import { test } from "node:test";
import { certificateText, latency, nameOf, siteOf } from "./text";

test("a route is named by its host and path", () => {
  assert.deepEqual([{ host: "a.test", path: "/" }, { host: "a.test", path: "/api" }, { path: "/" }].map(nameOf), [
    "a.test",
    "a.test/api",
    "*",
  ]);
});

test("a site's link uses HTTPS once there is a certificate", () => {
  const route = { host: "a.test", path: "/api", http: true, https: true };
  assert.equal(siteOf({ route, certificate: {} }), "http://a.test/api");
  assert.equal(siteOf({ route, certificate: { source: "ACME" } }), "https://a.test/api");
  assert.equal(siteOf({ route: { ...route, http: false } }), "https://a.test/api");
});

test("only a plain host gets a link", () => {
  for (const route of [{}, { host: "*.a.test" }, { host: "a.test@b.test" }, { host: "a.test", path: "@b.test" }]) {
    assert.equal(siteOf({ route }), undefined);
  }
});

test("a certificate shows its source and the time that is left", () => {
  const textAt = (now: string) => certificateText({ source: "PRIVATE_CA", not_after: "2030-01-10T00:00:00Z" }, Date.parse(now));
  assert.equal(textAt("2030-01-07T00:00:00Z"), "private CA, 3 days left");
  assert.equal(textAt("2030-01-09T12:00:00Z"), "private CA, less than a day left");
  assert.equal(textAt("2030-01-10T00:00:01Z"), "private CA, expired");
  assert.equal(certificateText({ progress: "ordering" }, 0), "pending");
});

test("a latency has a unit, and none is shown without requests", () => {
  assert.deepEqual([undefined, 0.012, 2].map(latency), ["–", "12 ms", "2 s"]);
});
