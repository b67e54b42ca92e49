<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>quidditch</groupId>
  <artifactId>spring-data</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.opensearch.client</groupId>
      <artifactId>spring-data-opensearch</artifactId>
      <version>1.6.3</version>
    </dependency>
  </dependencies>
</project>
