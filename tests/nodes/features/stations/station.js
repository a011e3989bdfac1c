// A charging station on the npm library ocpp-rpc, whose strict mode checks every message against its own schemas.
// node station.js URL PROTOCOL ID PASSWORD: charges with the card TAG1, then for a driver who starts and stops by app.
const { RPCClient } = require("ocpp-rpc");

const [endpoint, protocol, identity, password] = process.argv.slice(2);
const client = new RPCClient({ endpoint, identity, password, protocols: [protocol], strictMode: true, reconnect: false });
client.on("strictValidationFailure", ({ error }) => fail(error));

function fail(error) {
  console.error(error);
  process.exit(1);
}

/** Returns the parameters of the next call of that action. */
function called(action) {
  return new Promise((resolve) => {
    client.handle(action, ({ params }) => {
      setImmediate(resolve, params);
      return { status: "Accepted" };
    });
  });
}

const now = () => new Date().toISOString();

const versions = {
  "ocpp1.6": {
    start: "RemoteStartTransaction",
    stop: "RemoteStopTransaction",
    async boot() {
      const { status } = await client.call("BootNotification", { chargePointVendor: "Acme", chargePointModel: "M1" });
      await client.call("StatusNotification", { connectorId: 1, errorCode: "NoError", status: "Available" });
      await client.call("Authorize", { idTag: "TAG1" });
      return status;
    },
    tagOf: (call) => call.idTag,
    async begin(idTag, meterStart) {
      const begun = { connectorId: 1, idTag, meterStart, timestamp: now() };
      return (await client.call("StartTransaction", begun)).transactionId;
    },
    async meter(transactionId, wh) {
      const meterValue = [{ timestamp: now(), sampledValue: [{ value: String(wh), unit: "Wh" }] }];
      await client.call("MeterValues", { connectorId: 1, transactionId, meterValue });
    },
    async end(transactionId, meterStop, reason) {
      await client.call("StopTransaction", { transactionId, meterStop, reason, timestamp: now() });
    },
  },
  "ocpp2.0.1": {
    start: "RequestStartTransaction",
    stop: "RequestStopTransaction",
    seqNo: 0,
    async boot() {
      const chargingStation = { vendorName: "Acme", model: "M2" };
      const { status } = await client.call("BootNotification", { reason: "PowerUp", chargingStation });
      const state = { connectorStatus: "Available", evseId: 1, connectorId: 1, timestamp: now() };
      await client.call("StatusNotification", state);
      await client.call("Authorize", { idToken: { idToken: "TAG1", type: "ISO14443" } });
      return status;
    },
    tagOf: (call) => call.idToken.idToken,
    async event(eventType, triggerReason, transactionInfo, wh, more = {}) {
      const meterValue = [{ timestamp: now(), sampledValue: [{ value: wh }] }];
      const event = { eventType, triggerReason, transactionInfo, meterValue, timestamp: now(), seqNo: this.seqNo++ };
      await client.call("TransactionEvent", { ...event, evse: { id: 1 }, ...more });
    },
    async begin(idToken, wh) {
      const transactionId = `tx-${wh}`;
      await this.event("Started", "Authorized", { transactionId }, wh, { idToken: { idToken, type: "ISO14443" } });
      return transactionId;
    },
    async meter(transactionId, wh) {
      await this.event("Updated", "MeterValuePeriodic", { transactionId }, wh);
    },
    async end(transactionId, wh, stoppedReason) {
      await this.event("Ended", "StopAuthorized", { transactionId, stoppedReason }, wh);
    },
  },
};

async function run() {
  const station = versions[protocol];
  await client.connect();
  console.log(await station.boot());
  await client.call("Heartbeat", {});
  const own = await station.begin("TAG1", 1000);
  await station.meter(own, 1300);
  await station.end(own, 1400, "Local");

  const started = called(station.start);
  const stopped = called(station.stop);
  console.log("free");
  const remote = await station.begin(station.tagOf(await started), 2000);
  console.log("charging");
  const { transactionId } = await stopped;
  if (transactionId !== remote) throw new Error(`told to stop ${transactionId} instead of ${remote}`);
  await station.end(remote, 2250, "Remote");
  await client.close();
}

run().catch(fail);
