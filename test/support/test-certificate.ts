/**
 * Creates a self-signed certificate for 127.0.0.1. It encodes the X.509 fields in DER itself, so
 * that tests need neither openssl nor a checked-in private key.
 */
import { generateKeyPairSync, sign } from "node:crypto";
import {
  der,
  distinguishedName,
  extension,
  pem,
  sequence,
} from "./security/tls/certificate-maker.js";

/** A key and its certificate, as PEM. */
export interface TestCertificate {
  readonly key: string;
  readonly cert: string;
}

const bitStringTag = 0x03;
const timeTag = 0x17; // UTCTime: YYMMDDhhmmssZ.
const extensionsTag = 0xa3;

/** Parts that are already encoded in DER. */
const ecdsaWithSha256Oid = Buffer.from("06082a8648ce3d040302", "hex");
const caTrue = Buffer.from("30030101ff", "hex");
const loopbackAddress = Buffer.from("87047f000001", "hex");
const version3 = Buffer.from("a003020102", "hex");
const serialNumber1 = Buffer.from("020101", "hex");
const noUnusedBits = Buffer.from("00", "hex"); // A bit string begins with its count of unused bits.

export function makeTestCertificate(): TestCertificate {
  const { privateKey, publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const algorithm = sequence(ecdsaWithSha256Oid);
  const name = distinguishedName("test");
  const dates = ["200101000000Z", "491231235959Z"].map((date) => der(timeTag, Buffer.from(date)));
  const constraints = extension("0603551d13", caTrue); // basicConstraints
  const altNames = extension("0603551d11", sequence(loopbackAddress)); // subjectAltName
  const body = sequence(
    version3,
    serialNumber1,
    algorithm,
    name, // Issuer.
    sequence(...dates), // Valid from 2020 to 2049.
    name, // Subject.
    publicKey.export({ type: "spki", format: "der" }),
    der(extensionsTag, sequence(constraints, altNames)),
  );
  const signature = der(bitStringTag, noUnusedBits, sign("sha256", body, privateKey));
  return {
    key: privateKey.export({ type: "pkcs8", format: "pem" }).toString(),
    cert: pem(sequence(body, algorithm, signature)),
  };
}
